/*
 * canvass - gets answers to one report or query of observations from a number of nodes.
 *
 * It asks only as many as are wanted, and another one for each that refuses, fails or is slow. It
 * needs no quorum: its owner decides what to make of fewer answers.
 */
#ifndef APM2_OBSERVE_CANVASS_H
#define APM2_OBSERVE_CANVASS_H

#include "services/libapm2/engine/fanout.h"

#define CANVASS_SMALL_BYTES (16u * KIB) /* such a report crosses any line soon */

/* Zeroed, then begun. The owner may set the members down to `shunned` between steps. */
struct canvass {
    json_t *args;                     /* owned */
    struct span report;               /* borrowed; sent in place of the query */
    uint64_t hold_ms;                 /* that a node may take beyond the usual */
    char preferred[ID_BYTES_MAX + 1]; /* the node to ask first */
    uint64_t shunned;                 /* seats that are not asked */

    struct fanout fanout;
    uint64_t answered, refused, busy; /* sets of seats */
    uint64_t known;                   /* they have an `answer`, of this round or an earlier one */
    uint64_t unsure;                  /* the request has left for them, without a reply */
    bool was_reseated;                /* after requests had left */
    struct canvass_seat {
        json_t *answer;
        uint64_t called_ms, heard_ms;
        uint64_t moved_ms; /* its request or answer was last seen crossing a narrow line */
        struct apm2_error_detail why; /* its last refusal */
    } *seats;
};

/* Also to begin again, with the members as they are. */
void canvass_begin(struct canvass *canvass, struct task *owner);
/* Begins another round of the same query. Requests under way go on, and each node's answer stays
 * until its next one, so that slow nodes count too. */
void canvass_repeat(struct canvass *canvass);
void canvass_release(struct canvass *canvass);
/* Call it first in each step. */
void canvass_collect(struct canvass *canvass, uint64_t now_ms);
/* True: so many have answered, or no further answer is to be expected soon. */
bool canvass_gather(struct canvass *canvass, uint32_t n_wanted, uint64_t now_ms);
/* True if a node has lately answered BUSY, and so may yet take the request. */
bool canvass_has_busy_node(const struct canvass *canvass, uint64_t now_ms);
/* The most frequent refusal, or why nobody has answered. Returns how many have refused so. */
uint32_t canvass_explain(const struct canvass *canvass, struct apm2_error_detail *ret_detail);
const char *canvass_node(const struct canvass *canvass, uint32_t seat);

#endif
