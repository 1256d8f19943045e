/*
 * round - collects a quorum's signatures for the next anchor.
 *
 * For each anchor's number, a node goes through these states:
 *
 *   idle         Nobody needs the anchor, or the pause after the last one has not ended.
 *   calling      This node or a peer needs it. The node tells all peers so every second.
 *   judging      A quorum has called. The validators propose in turn, and the node judges each
 *                proposal.
 *   proposing    Its own turn has come, and it collects votes. If that fails, it tries again later.
 *   submitting   Its proposal has enough signatures, and it submits that until the ledger has an
 *                anchor.
 *
 * For example, n3 of four validators needs anchor 9 and calls, and the others join in. Validator 9
 * mod 4 has the first turn and proposes. The others compute the same state and sign, and it submits
 * the anchor. If it stays silent, the next validator proposes one turn later. A validator may sign
 * several proposals, because each is a true statement, and the ledger takes only the first.
 *
 * The caller executes what round_next returns until that is ROUND_WAIT. It gets one action at a
 * time, because computing a state takes so long that the view is outdated afterwards.
 */
#ifndef APM2_ANTI_ENTROPY_ROUND_H
#define APM2_ANTI_ENTROPY_ROUND_H

#include "common/pure/event/approval.h"
#include "services/anti-entropy/agreement/choice.h"
#include "services/anti-entropy/agreement/judge.h"

enum round_action_kind {
    ROUND_WAIT,
    ROUND_CALL,    /* tell all peers that anchor `number` is needed */
    ROUND_JUDGE,   /* judge the proposal of `peer`, and call round_judged */
    ROUND_PROPOSE, /* propose, using `blame` and `aim`, and call round_proposed */
    ROUND_SUBMIT,  /* submit this node's proposal with its `signatures` */
};

struct round_action {
    enum round_action_kind kind;
    uint32_t peer;
    enum horizon_aim aim;
};

struct own_proposal {
    bool is_made;    /* its state could be computed */
    uint64_t author; /* if not, the author whose records were the cause; 0: none */
    struct hash content;
    bool is_unanimous, is_sealed;
};

/* It starts zeroed. */
struct anchor_round {
    uint64_t number; /* of the next anchor */
    /* How long the two anchors before it took to compute. */
    uint64_t last_draft_ms, earlier_draft_ms;
    struct round_progress {
        bool has_begun;
        uint64_t quorum_ms;   /* when a quorum had called; 0: not yet */
        uint64_t estimate_ms; /* the view's next_draft_ms, fixed then so that turns do not move */
        uint64_t call_ms, propose_ms; /* the earliest times for the next call and proposal */
        uint64_t signed_for;          /* a bit for each peer whose proposal this node has signed */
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
    struct blame blame;
    struct round_peer {
        uint64_t called_number, heard_ms;
        uint64_t proposed_number; /* of its proposal that waits to be judged; 0: none does */
        uint64_t judge_ms;        /* the earliest time for judging it again */
    } peers[VALIDATORS_MAX];
};

struct round_action round_next(struct anchor_round *round, const struct anchor_view *view,
                               bool is_needed);
void round_judged(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                  enum anchor_verdict verdict, uint64_t took_ms);
void round_proposed(struct anchor_round *round, const struct anchor_view *view,
                    const struct own_proposal *proposal);

/* Returns true if the peer repeats its call for a later anchor, so that this node may have missed
 * one. */
bool round_take_call(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                     uint64_t number);
void round_take_proposal(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                         uint64_t number);
/* Call it for this node's own vote too. */
void round_take_vote(struct anchor_round *round, const struct anchor_view *view, uint32_t from,
                     const struct wire_anchor_vote *vote);

#endif
