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
 * For example, one of four validators needs anchor 9 and calls, and the others then call too.
 * Validator 1 (9 mod 4) has the first turn and proposes. The others compute the same state and
 * sign, and validator 1 submits the anchor. If it stays silent, validator 2 proposes one turn
 * later. A validator may sign several proposals for one number, because each states the correct
 * hash for its cut, and the ledger accepts only the first.
 *
 * The caller executes the actions that round_next returns, until it gets ROUND_WAIT. It builds a
 * new view (view.h) for each action, because an action may compute a draft, which can take seconds.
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
    ROUND_PROPOSE, /* build a proposal (choice.h), and call round_proposed */
    ROUND_SUBMIT,  /* submit this node's proposal with its `signatures` */
};

struct round_action {
    enum round_action_kind kind;
    uint32_t peer;        /* for ROUND_JUDGE */
    enum horizon_aim aim; /* for ROUND_PROPOSE: how far to move the horizon */
};

struct own_proposal {
    bool is_made;        /* its draft could be computed; cleared when the node gives up on it */
    uint64_t author;     /* if the draft failed, the author whose records caused that; 0: none */
    struct hash content; /* the hash that the validators sign */
    /* Whether it requires the signatures of all validators, and whether its cut is sealed. */
    bool is_unanimous, is_sealed;
};

/* It starts zeroed. */
struct anchor_round {
    uint64_t number; /* of the next anchor */
    /* How long the drafts of the previous anchor, and of the one before that, took to compute. */
    uint64_t last_draft_ms, earlier_draft_ms;
    struct round_progress {
        bool has_begun;     /* this node has left the state "idle" */
        uint64_t quorum_ms; /* when a quorum was first present, and the turns began; 0: not yet */
        /* The expected duration of this anchor's draft. It is frozen at `quorum_ms`, so that new
         * records do not keep postponing the turns. */
        uint64_t estimate_ms;
        uint64_t call_ms, propose_ms; /* the earliest times for the next call and proposal */
        uint64_t signed_for;          /* a bit for each peer whose proposal this node has signed */
        uint32_t n_failures;          /* this node's failed proposals for this anchor */
    } progress;
    /* This node's proposal, and the votes on it. */
    struct round_attempt {
        struct own_proposal proposal;
        /* When to give up on the proposal, and the earliest time to submit it (again). */
        uint64_t end_ms, submit_ms;
        uint64_t voted; /* a bit for each validator */
        struct approvals signatures;
        uint32_t n_refusals;
        uint64_t blamed[VALIDATORS_MAX]; /* the author that each refusal names */
    } attempt;
    /* Decides which authors' records the next proposal omits (choice.h). */
    struct blame blame;
    struct round_peer {
        /* The anchor that the peer last called for, and when its last call or proposal arrived. */
        uint64_t called_number, heard_ms;
        uint64_t proposed_number; /* the anchor of its unjudged proposal; 0: none */
        uint64_t judge_ms;        /* the earliest time for judging it again */
    } peers[VALIDATORS_MAX];
};

/* `is_needed` says that this node itself has a reason for an anchor (need.h). */
struct round_action round_next(struct anchor_round *round, const struct anchor_view *view,
                               bool is_needed);
/* `took_ms` is how long the judging took, including the draft. */
void round_judged(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                  enum anchor_verdict verdict, uint64_t took_ms);
void round_proposed(struct anchor_round *round, const struct anchor_view *view,
                    const struct own_proposal *proposal);

/* Notes a peer's call. Returns true if the peer has called twice for an anchor beyond this round's,
 * which suggests that this node has missed one. */
bool round_take_call(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                     uint64_t number);
void round_take_proposal(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                         uint64_t number);
/* Counts a vote on this node's proposal. Call this for the node's own vote too. */
void round_take_vote(struct anchor_round *round, const struct anchor_view *view, uint32_t from,
                     const struct wire_anchor_vote *vote);

#endif
