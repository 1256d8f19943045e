/*
 * gather - gets answers to one report or query of observations from a number of nodes.
 *
 * It asks only as many as are wanted, and another one for each that refuses, fails or is slow. It
 * needs no quorum: its owner decides what to make of fewer answers.
 */
#ifndef APM2_OBSERVE_GATHER_H
#define APM2_OBSERVE_GATHER_H

#include "services/libapm2/engine/fanout.h"

#define GATHER_SMALL_BYTES (16u * KIB) /* such a report crosses any line soon */

/* Zeroed, then begun. The owner may set the members down to `shunned` between steps. */
struct gather {
    json_t *args;                     /* owned */
    struct span report;               /* borrowed; sent in place of the query */
    uint64_t hold_ms;                 /* that a node may take beyond the usual */
    char preferred[ID_BYTES_MAX + 1]; /* the node to ask first */
    uint64_t shunned;                 /* peers that are not asked */

    struct fanout fanout;
    uint64_t answered, refused, busy; /* sets of peers */
    uint64_t known;                   /* they have an `answer`, of this round or an earlier one */
    uint64_t unsure;                  /* the request has left for them, without a reply */
    bool was_renumbered;              /* after requests had left */
    struct gather_peer {
        json_t *answer;
        uint64_t called_ms, heard_ms;
        uint64_t moved_ms; /* its request or answer was last seen crossing a narrow line */
        struct apm2_error_detail why; /* its last refusal */
    } *peers;
};

/* Also to begin again, with the members as they are. */
void gather_begin(struct gather *gather, struct task *owner);
/* Begins another round of the same query. Requests under way go on, and each node's answer stays
 * until its next one, so that slow nodes count too. */
void gather_repeat(struct gather *gather);
void gather_release(struct gather *gather);
/* Call it first in each step. */
void gather_collect(struct gather *gather, uint64_t now_ms);
/* True: so many have answered, or no further answer is to be expected soon. */
bool gather_gather(struct gather *gather, uint32_t n_wanted, uint64_t now_ms);
/* True if a node has lately answered BUSY, and so may yet take the request. */
bool gather_has_busy_node(const struct gather *gather, uint64_t now_ms);
/* The most frequent refusal, or why nobody has answered. Returns how many have refused so. */
uint32_t gather_explain(const struct gather *gather, struct apm2_error_detail *ret_detail);
const char *gather_node(const struct gather *gather, uint32_t peer);

#endif
