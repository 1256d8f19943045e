/*
 * need - decides when this node asks for the next anchor.
 *
 * The worker thread calls need_of_anchor regularly, and tells round_next (round.h) whether there is
 * a reason. Each anchor removes the reason that it was made for, so an idle cluster stops making
 * anchors. If an anchor fails to remove ANCHOR_FOR_EXPIRY or ANCHOR_FOR_FORMER_KEY, the wait before
 * the next one doubles.
 */
#ifndef APM2_ANTI_ENTROPY_NEED_H
#define APM2_ANTI_ENTROPY_NEED_H

#include "services/anti-entropy/agreement/view.h"

enum anchor_reason {
    ANCHOR_NOT_NEEDED,
    /* Not needed yet: rows could expire only if all validators sign, so the caller probes them. */
    ANCHOR_IF_ALL_ANSWER,
    /* Moving the horizon would let rows expire. */
    ANCHOR_FOR_EXPIRY,
    /* A client is waiting for an anchor, for example to get a proof. */
    ANCHOR_FOR_REQUEST,
    /* A feed has forked, and only an anchor can choose a branch or close the feed. */
    ANCHOR_FOR_FORK,
    /* A namespace has become joint, or has ceased to be. */
    ANCHOR_FOR_SWITCH,
    /* Validators disagree about the origin of a signing key. */
    ANCHOR_FOR_DISPUTE,
    /* Future validators may be unable to verify some unanchored records. */
    ANCHOR_FOR_FORMER_KEY,
    /* Storage is filling up, and records can be deleted only after they are anchored. */
    ANCHOR_FOR_ROOM,
    /* This node has too many feeds, and only an anchor can retire the old ones. */
    ANCHOR_FOR_RETIREMENT,
    /* Proofs cannot use the newest anchor: it is pruned, or its cut is not sealed although the
     * rules now require that. */
    ANCHOR_FOR_PROOFS,
    /* Records have waited for an anchor for anchor_interval. */
    ANCHOR_FOR_NEW_RECORDS,
};

/* What need_of_anchor remembers between calls. It starts zeroed. */
struct anchor_need {
    uint64_t new_records_ms;    /* when unanchored records were first seen; 0: there are none */
    uint64_t wanted_until_ms;   /* set by the caller: a client waits for an anchor until then */
    uint64_t target_horizon_ms; /* the horizon that ANCHOR_FOR_EXPIRY last aimed at */
    bool is_for_expiry;         /* that reason has come up since the last anchor */
    uint32_t n_attempts;        /* anchors that were made to reach that horizon */
    uint32_t n_missed;          /* anchors in a row that left a former key's records unanchored */
};

enum anchor_reason need_of_anchor(struct anchor_need *need, const struct anchor_view *view);
/* Call this when this node has adopted an anchor. */
void need_note_anchor(struct anchor_need *need);

#endif
