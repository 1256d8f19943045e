/*
 * anchorer - agrees on the next anchor with the other validators.
 */
#ifndef APM2_ANTI_ENTROPY_ANCHORER_H
#define APM2_ANTI_ENTROPY_ANCHORER_H

#include "services/anti-entropy/follow/follower.h"

struct round_peer {
    uint64_t called_ms, called_number;
    struct anchor_copy proposal;
    uint64_t judge_ms;   /* not before */
    struct hash signing; /* its proposal, which consensus is asked to sign */
    bool was_served;     /* for the next anchor */
};

struct round {
    uint64_t number;   /* of the anchor that all this is about */
    uint64_t began_ms; /* 0: nobody has called for it */
    uint64_t call_ms, quorum_ms, propose_ms, end_ms, submit_ms;
    struct anchor_copy own;
    struct approvals signatures;
    uint64_t voted; /* a bit for each validator */
    uint32_t n_refusals, n_failures;
    uint64_t blamed[VALIDATORS_MAX];
};

struct anchorer {
    /* Borrowed. */
    struct merged_state *state;
    struct follower *follower;

    uint64_t n_adopted;
    uint64_t news_ms;         /* since when records wait for an anchor; 0: none do */
    uint64_t wanted_until_ms; /* somebody waits for an anchor */
    struct round round;
    struct setback {
        uint64_t author;
        uint32_t n; /* proposals that failed for its records */
    } setbacks[VALIDATORS_MAX];
    struct round_peer peers[VALIDATORS_MAX];
};

void anchorer_release(struct anchorer *anchorer);
/* Somebody waits for a new anchor until then. */
void anchorer_want(struct anchorer *anchorer, uint64_t until_ms);
/* True if the next anchor may have been proposed already. */
bool anchorer_is_agreeing(const struct anchorer *anchorer);

#define ROUND_TURN_MS 2000u
/* After so many, a proposal leaves out all records of the author. */
#define SETBACKS_MAX 12u
void anchorer_turn(struct anchorer *anchorer);
void anchorer_take(struct anchorer *anchorer, uint32_t peer, const struct wire_message *message);
void anchorer_signed(struct anchorer *anchorer, const struct wire_anchor_vote *vote);

bool propose_may_retire(const struct anchorer *anchorer);
void propose_set_back(struct anchorer *anchorer, uint64_t author);
/* Makes round.own. */
bool propose(struct anchorer *anchorer, bool are_all_here);

enum judgement { JUDGED_GOOD, JUDGED_EARLY, JUDGED_BAD };
enum judgement judge_proposal(struct anchorer *anchorer, uint32_t peer, uint64_t *ret_author);
struct horizon_facts judge_horizon_facts(struct anchorer *anchorer,
                                         const struct wire_feed_cut *cut);

#endif
