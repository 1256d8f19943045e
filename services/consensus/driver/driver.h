/*
 * driver - owns the protocol core: gives it one input at a time, and keeps a view of its state.
 *
 * The parts of the node give inputs here. The core's actions go to one callback, which the wiring
 * supplies, so the driver knows none of the parts. An input that an action causes waits until all
 * actions of the running step are carried out.
 */
#ifndef APM2_DRIVER_H
#define APM2_DRIVER_H

#include "services/consensus/core/core.h"
#include "services/consensus/core/steady_clock.h"
#include "services/consensus/roster/roster.h"

enum node_phase { NODE_LOADING, NODE_RUNNING, NODE_DRAINING };

struct driver_events {
    void *context;
    void (*taking)(void *context, const struct input *input); /* just before the core gets it */
    void (*decided)(void *context, const struct actions *actions);
};

/* What waits for a block. */
struct driver_pending {
    bool any;
    bool any_config; /* a change of the validators, which needs a block of its own */
    uint64_t oldest_ms;
    uint32_t n_full; /* so many full blocks hold all of it */
    struct due_block due;
};

struct driver {
    /* Borrowed. */
    const struct roster *roster;

    enum node_phase phase;
    struct core *core;
    struct core_config config;
    struct steady_clock clock;     /* read before each step */
    struct core_view view;         /* after the last step */
    struct driver_pending pending; /* as the core was last told */
    uint64_t committed_ms;         /* when a block was last committed; 0: not since the start */
    bool is_paused;                /* by an operator, for a recovery (epochs/pause.c) */
    uint64_t held_until_ms;        /* likewise, for a short time */

    struct driver_events events;
    struct actions *actions; /* of the running step */
    struct input *queue;     /* inputs that those actions caused, in order */
    uint32_t n_queue;
    bool is_stepping;
};

/* The core's memory is all zero until the loader has called core_init and driver_run. */
void driver_start(struct driver *driver, const struct driver_events *events);
/* All zero is fine too. */
void driver_stop(struct driver *driver);
/* A running core takes only the timers from it. */
void driver_configure(struct driver *driver, const struct core_config *config);
void driver_run(struct driver *driver);
/* The node is going to stop: a leader hands off. */
void driver_drain(struct driver *driver);

/* Fills in the time. */
void driver_input(struct driver *driver, struct input *input);
void driver_tick(struct driver *driver);
/* Tells the core if it has changed, and a leader every time. */
void driver_tell_pending(struct driver *driver, const struct driver_pending *pending);

/* The Unix time that this node goes by. Compare block times with this, not with the wall clock. */
uint64_t driver_now_ms(const struct driver *driver);
/* The time that this node would give the next block: the one to judge an event by. */
uint64_t driver_next_block_ms(const struct driver *driver);
/* The validators' time (steady_clock_agreed), but not before the next block's least time. */
uint64_t driver_agreed_ms(const struct driver *driver);
/* The time by which data may be deleted: that of the newest committed block, plus how long this
 * process has known the block, but no later than this host's clock. */
uint64_t driver_certain_ms(const struct driver *driver);
/* The same for a node that lacks the newest blocks: the clocks of a quorum count too. */
uint64_t driver_confirmed_ms(const struct driver *driver);
/* The operator says that the wall clock is right. Returns the step that was distrusted until now.
 */
int64_t driver_accept_clock(struct driver *driver);

bool driver_is_paused(const struct driver *driver);

#endif
