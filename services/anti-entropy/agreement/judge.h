/*
 * judge - decides whether another validator's proposal of an anchor is acceptable.
 *
 * The worker calls judge_anchor when the round (round.h) says ROUND_JUDGE. It signs an acceptable
 * proposal only after it has computed the same state from the cut itself.
 */
#ifndef APM2_ANTI_ENTROPY_JUDGE_H
#define APM2_ANTI_ENTROPY_JUDGE_H

#include "common/pure/event/event.h"
#include "services/anti-entropy/agreement/view.h"

struct anchor_proposal {
    const struct payload_ObservationsAnchored *anchor;
    const struct wire_feed_cut *cut; /* with its namespaces restored, unless records are missing */
    bool is_sealed;
    struct joint_spaces joint;
    uint32_t proposer;
    uint64_t came_ms;
    uint64_t lacking_author; /* an author of records in the cut that this node lacks; 0: none */
    bool may_arrive;         /* those records can still arrive */
    uint64_t own_omitted_ms; /* as in struct horizon_facts */
};

/* ANCHOR_EARLY: the missing records may still arrive, so judge the proposal again later. */
enum anchor_verdict { ANCHOR_GOOD, ANCHOR_EARLY, ANCHOR_BAD };

struct anchor_judgement {
    enum anchor_verdict verdict;
    const char *flaw; /* the reason for ANCHOR_BAD */
    uint64_t author;  /* the author of the feed that causes it; 0: none */
};

struct anchor_judgement judge_anchor(const struct anchor_view *view,
                                     const struct anchor_proposal *proposal);
/* For one of this node's own feeds, returns the number of the first record that the cut omits, and
 * otherwise 0. The oldest stamp of those records is `own_omitted_ms`. */
uint64_t judge_first_omitted(const struct anchor_view *view, const struct wire_feed_cut *cut,
                             const struct feed_view *feed);

#endif
