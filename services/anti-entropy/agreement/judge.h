/*
 * judge - decides whether another validator's proposal of an anchor is acceptable.
 *
 * The worker thread calls judge_anchor when round_next (round.h) returns ROUND_JUDGE. These checks
 * do not cover the state's hash: the worker signs an acceptable proposal only after it has computed
 * the same hash from the cut.
 */
#ifndef APM2_ANTI_ENTROPY_JUDGE_H
#define APM2_ANTI_ENTROPY_JUDGE_H

#include "common/pure/event/event.h"
#include "services/anti-entropy/agreement/view.h"

struct anchor_proposal {
    const struct payload_ObservationsAnchored *anchor;
    /* The decoded cut. If it was sealed, the caller has put the namespaces' names back, unless this
     * node lacks some of its records. */
    const struct wire_feed_cut *cut;
    bool is_sealed;
    struct joint_spaces joint; /* the joint namespaces that the cut lists */
    uint32_t proposer;         /* its index among the validators */
    uint64_t came_ms;          /* when the proposal arrived */
    uint64_t lacking_author;   /* the author of listed records that are missing here, or 0 */
    bool may_arrive;           /* those records can still arrive */
    uint64_t own_omitted_ms;   /* see judge_first_omitted; UINT64_MAX: nothing is omitted */
};

/* ANCHOR_EARLY: the missing records may still arrive, so judge the proposal again later. */
enum anchor_verdict { ANCHOR_GOOD, ANCHOR_EARLY, ANCHOR_BAD };

struct anchor_judgement {
    enum anchor_verdict verdict;
    const char *flaw; /* the reason for ANCHOR_BAD */
    uint64_t author;  /* the hash64 of the author whose feed is at fault; 0: none */
};

struct anchor_judgement judge_anchor(const struct anchor_view *view,
                                     const struct anchor_proposal *proposal);
/* Returns the number (from 1) of the feed's first record that the cut omits. Returns 0 if the cut
 * omits none, or if the feed is another node's. The caller reads these records, and takes the time
 * of the oldest as `own_omitted_ms`, which limits the horizon. */
uint64_t judge_first_omitted(const struct anchor_view *view, const struct wire_feed_cut *cut,
                             const struct feed_view *feed);

#endif
