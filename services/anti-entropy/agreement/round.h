/*
 * round - collects a quorum's signatures of the next anchor.
 *
 * A node that needs an anchor calls, and the others join in. Once a quorum has called, the
 * validators propose in turn. A validator may sign several proposals: each is a true statement, and
 * the ledger takes the first.
 *
 * The caller executes what round_next returns until that is ROUND_WAIT. Actions come one at a time,
 * because computing a state takes long enough to outdate the view.
 */
#ifndef APM2_ANTI_ENTROPY_ROUND_H
#define APM2_ANTI_ENTROPY_ROUND_H

#include "common/pure/event/approval.h"
#include "services/anti-entropy/agreement/choice.h"
#include "services/anti-entropy/agreement/judge.h"

enum round_action_kind {
    ROUND_WAIT,
    ROUND_CALL,    /* tell all peers that anchor `number` is needed */
    ROUND_JUDGE,   /* the proposal of `peer`; then round_judged */
    ROUND_PROPOSE, /* with `setbacks`, and a horizon by `aim`; then round_proposed */
    ROUND_SUBMIT,  /* this node's proposal, with `signatures` */
};

struct round_action {
    enum round_action_kind kind;
    uint32_t peer;
    enum horizon_aim aim;
};

struct own_proposal {
    bool is_made;    /* its state could be computed */
    uint64_t author; /* otherwise, whose records were the cause; 0: nobody's */
    struct hash content;
    bool is_unanimous, is_sealed;
};

/* Begins as zeros. */
struct anchor_round {
    uint64_t number;                          /* of the next anchor */
    uint64_t last_draft_ms, earlier_draft_ms; /* of the two anchors before it */
    struct round_progress {
        bool has_begun;
        uint64_t quorum_ms;   /* when a quorum had called; 0: not yet */
        uint64_t estimate_ms; /* the view's next_draft_ms until then, so that turns do not recede */
        uint64_t call_ms, propose_ms; /* not before */
        uint64_t served; /* a bit for each peer of which this node has signed a proposal */
        uint32_t n_failures;
    } progress;
    /* This node's proposal, and the votes on it. */
    struct round_attempt {
        struct own_proposal proposal;
        uint64_t end_ms, submit_ms;
        uint64_t voted; /* a bit for each validator */
        struct approvals signatures;
        uint32_t n_refusals;
        uint64_t blamed[VALIDATORS_MAX]; /* the author that each refusal names */
    } attempt;
    struct setbacks setbacks;
    struct round_peer {
        uint64_t called_number, heard_ms;
        uint64_t proposed_number; /* of its proposal that waits to be judged; 0: none does */
        uint64_t judge_ms;        /* not before */
    } peers[VALIDATORS_MAX];
};

struct round_action round_next(struct anchor_round *round, const struct anchor_view *view,
                               bool is_needed);
void round_judged(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                  enum anchor_verdict verdict, uint64_t took_ms);
void round_proposed(struct anchor_round *round, const struct anchor_view *view,
                    const struct own_proposal *proposal);

/* Returns true if the peer insists on a later anchor, so that this node may have missed one. */
bool round_take_call(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                     uint64_t number);
void round_take_proposal(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                         uint64_t number);
/* Also for this node's own vote. */
void round_take_vote(struct anchor_round *round, const struct anchor_view *view, uint32_t from,
                     const struct wire_anchor_vote *vote);

#endif
