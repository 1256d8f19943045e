/*
 * anchorer - agrees on the next anchor with the other validators. It gathers the facts for the
 * decisions in agreement/, keeps the bytes of proposals, and executes the actions.
 */
#ifndef APM2_ANTI_ENTROPY_ANCHORER_H
#define APM2_ANTI_ENTROPY_ANCHORER_H

#include "services/anti-entropy/agreement/need.h"
#include "services/anti-entropy/agreement/round.h"
#include "services/anti-entropy/follow/follower.h"

struct anchorer {
    /* Borrowed. */
    struct merged_state *state;
    struct follower *follower;

    struct anchor_need need;
    struct anchor_round round;
    uint64_t n_adopted; /* by the state, at the last turn */
    struct hash examined_base;
    struct space_set base_joint;
    bool is_base_converted; /* that one has the form of the rules 5 */
    uint64_t due_ms;        /* since when this node needs or lacks a newer anchor; 0: it does not */
    struct anchor_copy own, proposals[VALIDATORS_MAX];
    struct hash signing[VALIDATORS_MAX]; /* each peer's proposal that consensus was asked to sign */
    struct feed_view feeds[VIEW_FEEDS_MAX];
};

void anchorer_release(struct anchorer *anchorer);
/* Somebody waits for a new anchor until then. */
void anchorer_want(struct anchorer *anchorer, uint64_t until_ms);
/* True if the next anchor may have been proposed already. */
bool anchorer_is_agreeing(const struct anchorer *anchorer);

void anchorer_turn(struct anchorer *anchorer);
void anchorer_take(struct anchorer *anchorer, uint32_t peer, const struct wire_message *message);
/* This node's consensus has signed a proposal. */
void anchorer_signed(struct anchorer *anchorer, const struct wire_anchor_vote *vote);

#endif
