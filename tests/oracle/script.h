/*
 * script - what a seed draws: a genesis and a list of moves. Each move becomes an event, or a crowd
 * of similar events, when it is played. Any move can be left out.
 */
#ifndef APM2_ORACLE_SCRIPT_H
#define APM2_ORACLE_SCRIPT_H

#include "services/consensus/authority/authority.h"
#include "tests/oracle/draw/draw.h"

#define MOVES_MAX 600u

struct move {
    struct wire_event (*draw)(struct draw *draw); /* nullptr: its block may stay empty */
    uint64_t seed;
    uint32_t n_rounds; /* of a crowd, or 0 */
    uint32_t block;    /* neighbours with the same number share a block */
    uint64_t time_ms;  /* before any rewinds */
};

struct script {
    struct flavour flavour;
    struct authority_genesis genesis;
    uint32_t n_moves;
    struct move moves[MOVES_MAX];
};

void script_draw(uint64_t seed, struct script *ret_script);

/* How often each type of event has had each outcome. Steps count as EVENT_NONE. */
struct reach {
    uint64_t n[EVENT_NONE + 1][UINT8_MAX + 1];
};

/* Plays it on authority/ and on the model. Returns the first difference, or nullptr. It frees
 * nothing, so each call needs a process of its own. */
const char *script_play(const struct script *script, bool traces, struct reach *reach);

#endif
