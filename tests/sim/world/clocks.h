/*
 * clocks - the hosts' wall clocks, and the shipped steady clock in front of each core.
 *
 * Only runs `with wrong-clocks` have the steady clock; in the others a core gets its wall clock as
 * it is. Such a run keeps its validators. A heartbeat tells the sender's time without any error.
 */
#ifndef APM2_SIM_CLOCKS_H
#define APM2_SIM_CLOCKS_H

#include "common/pure/base/ids.h"

struct host;
struct input;
struct strike;
struct world;

/* What the checkers need to know about a run's clocks. */
struct clocks {
    bool are_steady;
    uint64_t believers;      /* hosts that started with a clock that was ahead, or accepted one */
    bool has_started_behind; /* some host has */
    uint64_t rewound_epoch;  /* the first one after the rewind; 0: none was asked for */
};

void clocks_start(struct world *world, struct host *host);
/* The time for this input. */
uint64_t clocks_read(struct world *world, struct host *host, const struct input *input);
void clocks_hear(struct world *world, struct host *host, const struct host *sender);

void clocks_set(struct world *world, const struct strike *strike);
void clocks_accept(struct world *world, const struct strike *strike);

#endif
