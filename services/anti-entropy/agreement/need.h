/*
 * need - decides when this node asks for the next anchor.
 *
 * The worker calls need_of_anchor in each turn, and passes the result to the round (round.h). Each
 * anchor removes the reason that it was made for, so an idle cluster stops making them. If an
 * anchor fails to move the horizon far enough, the next attempt waits twice as long.
 */
#ifndef APM2_ANTI_ENTROPY_NEED_H
#define APM2_ANTI_ENTROPY_NEED_H

#include "services/anti-entropy/agreement/view.h"

enum anchor_reason {
    ANCHOR_NOT_NEEDED,
    ANCHOR_IF_ALL_ANSWER, /* entries could expire only if all validators sign, so probe them */
    /* Moving the horizon would let entries expire. */
    ANCHOR_FOR_EXPIRY,
    /* A request waits for one, such as an operator's or one for a proof. */
    ANCHOR_FOR_REQUEST,
    ANCHOR_FOR_FORK,
    ANCHOR_FOR_SWITCH,     /* a namespace has become joint, or has ceased to be */
    ANCHOR_FOR_DISPUTE,    /* nodes disagree about the origin of a key */
    ANCHOR_FOR_FORMER_KEY, /* new validators may be unable to verify some records */
    /* A share, a quota or the retention is filling up. */
    ANCHOR_FOR_ROOM,
    /* This node has too many feeds. */
    ANCHOR_FOR_RETIREMENT,
    ANCHOR_FOR_PROOFS, /* the newest anchor is pruned, or is not sealed under rules 5 */
    ANCHOR_FOR_NEW_RECORDS,
};

/* It starts zeroed. */
struct anchor_need {
    uint64_t new_records_ms;    /* since when records wait for an anchor; 0: none do */
    uint64_t wanted_until_ms;   /* until then a request waits for an anchor */
    uint64_t target_horizon_ms; /* the horizon that ANCHOR_FOR_EXPIRY last aimed at */
    bool is_for_expiry;         /* that reason has come up since the last anchor */
    uint32_t n_attempts;        /* anchors that were made to reach that horizon */
    uint32_t n_missed;          /* anchors that have left records of a former key waiting */
};

enum anchor_reason need_of_anchor(struct anchor_need *need, const struct anchor_view *view);
/* Call it when this node has adopted an anchor. */
void need_note_anchor(struct anchor_need *need);

#endif
