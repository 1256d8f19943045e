/*
 * judge - decides whether another validator's proposal of an anchor is acceptable.
 *
 * The caller signs an acceptable one only after it has computed the same state from the cut.
 */
#ifndef APM2_ANTI_ENTROPY_JUDGE_H
#define APM2_ANTI_ENTROPY_JUDGE_H

#include "common/pure/event/event.h"
#include "services/anti-entropy/agreement/view.h"

struct anchor_proposal {
    const struct payload_ObservationsAnchored *anchor;
    const struct wire_feed_cut *cut; /* restored, unless records are missing */
    bool is_sealed;
    struct joint_spaces joint;
    uint32_t proposer;
    uint64_t came_ms;
    uint64_t lacking;     /* an author whose records in the cut are not all here; 0: none */
    bool may_come;        /* those records can still arrive */
    uint64_t own_left_ms; /* as in struct horizon_facts */
};

enum anchor_verdict { ANCHOR_GOOD, ANCHOR_EARLY, ANCHOR_BAD };

struct anchor_judgement {
    enum anchor_verdict verdict;
    const char *flaw; /* of a bad one */
    uint64_t author;  /* whose feed is the cause; 0: nobody's */
};

struct anchor_judgement judge_anchor(const struct anchor_view *view,
                                     const struct anchor_proposal *proposal);
/* Returns the number of the first record that the cut leaves out, if the feed is this node's own,
 * and otherwise 0. The oldest stamp of these records is `own_left_ms`. */
uint64_t judge_first_left_out(const struct anchor_view *view, const struct wire_feed_cut *cut,
                              const struct feed_view *feed);

#endif
