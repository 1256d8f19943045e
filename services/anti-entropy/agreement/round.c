/* Decides this node's next action in the round for an anchor, both as a signer of other nodes'
 * proposals and as a proposer. round.h describes the states.
 *
 * A draft can take seconds, so most waits grow with one of these durations:
 *
 *   measured    view->draft_ms            this node's latest draft, even one of this round
 *               round->last_draft_ms      `draft_ms` as it was when this round began
 *               round->earlier_draft_ms   `draft_ms` as it was when the previous round began
 *   predicted   view->next_draft_ms       the next draft; it grows as records arrive
 *               progress.estimate_ms      `next_draft_ms`, capped, and frozen when the turns begin
 */
#include "services/anti-entropy/agreement/round.h"

#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

/* This node repeats its call every CALL_MS. A peer stays present for PRESENT_MS after its last
 * message, plus the time that it may spend on drafts. */
constexpr unsigned CALL_MS = 1000;
constexpr unsigned PRESENT_MS = 4000;
/* A proposer waits this long into its turn, so that the remaining validators' calls can arrive. */
constexpr unsigned GATHER_MS = 300;
/* Once a quorum has voted but signatures are still missing, the others get this long. */
constexpr unsigned UNANIMITY_MS = 1500;
/* The time for collecting votes, to which the time for VOTES_DRAFTS drafts is added. */
constexpr unsigned VOTES_MS = 10000;
constexpr unsigned VOTES_DRAFTS = 4;
/* A signed proposal is submitted every SUBMIT_MS. The proposer gives up if consensus has not put it
 * into the ledger after ORDERING_MS. */
constexpr unsigned SUBMIT_MS = 5000;
constexpr unsigned ORDERING_MS = 30000;
/* The cap on the estimated duration of the next draft. The estimate comes from merging records one
 * by one as they arrive, which is far slower than merging them together as a draft does. */
constexpr unsigned ESTIMATE_MAX_MS = 20000;
/* The shortest pause between adopting an anchor and beginning the next round. */
constexpr unsigned GAP_MIN_MS = 1000;
/* The shortest pause between two judgements of one peer's proposals. */
constexpr unsigned JUDGE_AGAIN_MS = 20;
/* After judging a proposal, or failing with its own, a node rests REST_FACTOR times as long as the
 * work took before it repeats that work. */
constexpr unsigned REST_FACTOR = 4;

/* Returns how long one draft is expected to take on any validator: as long as this node's latest
 * draft, or as its estimate for the next one if that is longer. */
static uint64_t expected_draft_ms(const struct anchor_round *round, const struct anchor_view *view)
{
    return max_u64(view->draft_ms, round->progress.estimate_ms);
}

/* Returns the pause between the last anchor and the next round. The pause includes twice the
 * duration of the last draft, so that a series of slow anchors leaves time for other work. But the
 * last draft counts in full only if the draft before it was as slow, or the next is predicted to
 * be. For example, drafts of 1 s and then 9 s, with 2 s predicted, add 2 * 2 s. */
static uint64_t pause_ms(const struct anchor_round *round, const struct anchor_view *view)
{
    return GAP_MIN_MS +
           2 * min_u64(round->last_draft_ms, max_u64(round->earlier_draft_ms, view->next_draft_ms));
}

/* True for this node, and for a peer that has called for this anchor and was heard recently. A peer
 * is silent while it computes, so the limit allows for two drafts. */
static bool is_present(const struct anchor_round *round, const struct anchor_view *view, uint32_t i)
{
    const struct round_peer *peer = &round->peers[i];

    return i == view->self ||
           (peer->called_number == round->number &&
            view->now_ms < peer->heard_ms + PRESENT_MS + 2 * expected_draft_ms(round, view));
}

static uint32_t count_present(const struct anchor_round *round, const struct anchor_view *view)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < view->n; i++)
        n += is_present(round, view, i);
    return n;
}

/* Returns when the validator's turn to propose begins. The order starts at the anchor's number
 * modulo n, so that no validator is always first and can keep records out. Each present validator
 * earlier in the order gets PROPOSER_TURN_MS plus the time for two drafts: its own, and then the
 * signers'. */
static uint64_t turn_start_ms(const struct anchor_round *round, const struct anchor_view *view,
                              uint32_t validator)
{
    uint64_t at_ms = round->progress.quorum_ms;

    MUST(validator < view->n);
    for (uint64_t i = round->number; i % view->n != validator; i++)
        if (is_present(round, view, (uint32_t)(i % view->n)))
            at_ms += PROPOSER_TURN_MS + 2 * expected_draft_ms(round, view);
    return at_ms;
}

/* A single call for a later anchor may only mean that this node's ledger lags a little, so only a
 * repeated call is reported. */
bool round_take_call(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                     uint64_t number)
{
    const bool is_repeated = number == round->peers[peer].called_number;

    round->peers[peer].called_number = number;
    round->peers[peer].heard_ms = view->now_ms;
    return is_repeated && number > round->number;
}

/* ---- as a signer ---- */

void round_take_proposal(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                         uint64_t number)
{
    round->peers[peer].proposed_number = number;
    round->peers[peer].heard_ms = view->now_ms;
}

/* True if the peer has a proposal waiting for this anchor, the pause since its last judgement is
 * over, and its turn has begun. */
static bool is_to_judge(const struct anchor_round *round, const struct anchor_view *view,
                        uint32_t peer)
{
    return round->peers[peer].proposed_number == round->number &&
           view->now_ms >= round->peers[peer].judge_ms &&
           view->now_ms >= turn_start_ms(round, view, peer);
}

/* After accepting a proposal, this node postpones its own by about two turns, so that the accepted
 * one can reach the ledger. Each peer can cause that delay only once for each anchor, so a faulty
 * peer cannot stall the round. */
void round_judged(struct anchor_round *round, const struct anchor_view *view, uint32_t peer,
                  enum anchor_verdict verdict, uint64_t took_ms)
{
    const uint64_t bit = UINT64_C(1) << peer;

    round->peers[peer].judge_ms = view->now_ms + JUDGE_AGAIN_MS + REST_FACTOR * took_ms;
    /* ANCHOR_EARLY means that this node still waits for records that the proposal names. The
     * proposal then stays, to be judged again. */
    if (verdict != ANCHOR_EARLY)
        round->peers[peer].proposed_number = 0;
    if (verdict != ANCHOR_GOOD || (round->progress.signed_for & bit) != 0)
        return;
    round->progress.signed_for |= bit;
    round->progress.propose_ms = view->now_ms + 2 * (PROPOSER_TURN_MS + view->draft_ms);
}

/* ---- as the proposer ---- */

static uint32_t n_needed(const struct round_attempt *attempt, const struct anchor_view *view)
{
    return attempt->proposal.is_unanimous ? view->n : quorum_size(view->n);
}

static bool has_enough_signatures(const struct round_attempt *attempt,
                                  const struct anchor_view *view)
{
    return attempt->signatures.n >= n_needed(attempt, view);
}

void round_take_vote(struct anchor_round *round, const struct anchor_view *view, uint32_t from,
                     const struct wire_anchor_vote *vote)
{
    struct round_attempt *attempt = &round->attempt;
    const struct approval *approval = (const void *)vote->signature.data;
    const uint64_t bit = UINT64_C(1) << from;

    if (!attempt->proposal.is_made || !hash_eq(&vote->content, &attempt->proposal.content) ||
        (attempt->voted & bit) != 0 || has_enough_signatures(attempt, view))
        return;
    attempt->voted |= bit;
    if (vote->signature.size == sizeof(*approval) && key_eq(&approval->key, &view->signers[from]) &&
        approval_verify(approval, &view->chain, &vote->content))
        (void)approvals_add(&attempt->signatures, approval);
    else
        attempt->blamed[attempt->n_refusals++] = vote->author;
    /* Move the deadline. With enough signatures, wait for the ledger. With too many refusals to
     * succeed, give up now. When a quorum has voted, wait only briefly for the rest. After a
     * refusal, wait longer: the refuser may have lacked records, and a validator that lacks them
     * too votes only after waiting RECORDS_WAIT_MS for them. */
    if (has_enough_signatures(attempt, view))
        attempt->end_ms = view->now_ms + ORDERING_MS;
    else if (attempt->n_refusals > view->n - n_needed(attempt, view))
        attempt->end_ms = view->now_ms;
    else if (attempt->signatures.n + attempt->n_refusals == quorum_size(view->n))
        attempt->end_ms = view->now_ms + UNANIMITY_MS + view->draft_ms +
                          (attempt->n_refusals > 0 ? RECORDS_WAIT_MS : 0);
}

/* Ends this node's failed proposal. If the proposal required all signatures, the node may at once
 * make another that requires only a quorum's. Otherwise it pauses, and blames an author that a
 * refusal has named, so that the next proposal omits that author's records (choice.h). A faulty
 * validator can name any author, so each failure uses only one refusal, chosen in rotation. */
static void give_up(struct anchor_round *round, const struct anchor_view *view)
{
    struct round_attempt *attempt = &round->attempt;
    const uint64_t rotation = round->number + round->progress.n_failures++;

    attempt->proposal.is_made = false;
    if (attempt->proposal.is_unanimous)
        return;
    if (attempt->n_refusals > 0)
        blame_add(&round->blame, attempt->blamed[rotation % attempt->n_refusals]);
    round->progress.propose_ms = view->now_ms + PROPOSER_TURN_MS + REST_FACTOR * view->draft_ms;
}

void round_proposed(struct anchor_round *round, const struct anchor_view *view,
                    const struct own_proposal *proposal)
{
    round->attempt = (struct round_attempt){
        .proposal = *proposal,
        .end_ms = view->now_ms + VOTES_MS + VOTES_DRAFTS * expected_draft_ms(round, view)};
    if (proposal->is_made)
        return;
    blame_add(&round->blame, proposal->author);
    give_up(round, view);
}

/* Each failure makes the next proposal easier to accept. The first attempt aims for the horizon
 * that needs all signatures, provided that all validators are present. Otherwise, and on the second
 * attempt, a quorum is enough. Later attempts do not advance the horizon. */
static enum horizon_aim aim_of(const struct anchor_round *round, const struct anchor_view *view)
{
    if (round->progress.n_failures == 0 && count_present(round, view) == view->n)
        return HORIZON_BY_ALL;
    return round->progress.n_failures > 1 ? HORIZON_STAYS : HORIZON_BY_QUORUM;
}

static struct round_action act_as_proposer(struct anchor_round *round,
                                           const struct anchor_view *view, bool has_quorum)
{
    struct round_attempt *attempt = &round->attempt;

    if (!attempt->proposal.is_made) {
        if (has_quorum && view->now_ms >= round->progress.propose_ms &&
            view->now_ms >= turn_start_ms(round, view, view->self) + GATHER_MS)
            return (struct round_action){.kind = ROUND_PROPOSE, .aim = aim_of(round, view)};
    } else if (view->now_ms >= attempt->end_ms ||
               attempt->proposal.is_sealed != view->needs_sealed_cuts) {
        give_up(round, view);
    } else if (has_enough_signatures(attempt, view) && view->now_ms >= attempt->submit_ms) {
        attempt->submit_ms = view->now_ms + SUBMIT_MS;
        return (struct round_action){.kind = ROUND_SUBMIT};
    }
    return (struct round_action){.kind = ROUND_WAIT};
}

/* ---- the next action ---- */

static void reset_for_next_anchor(struct anchor_round *round, const struct anchor_view *view)
{
    round->number = view_next_number(view);
    round->earlier_draft_ms = round->last_draft_ms;
    round->progress = (struct round_progress){.has_begun = false};
    round->attempt.proposal.is_made = false;
    blame_note_anchor(&round->blame, view);
}

struct round_action round_next(struct anchor_round *round, const struct anchor_view *view,
                               bool is_needed)
{
    struct round_progress *progress = &round->progress;

    if (round->number != view_next_number(view))
        reset_for_next_anchor(round, view);
    if (!progress->has_begun)
        round->last_draft_ms = view->draft_ms;
    if (progress->quorum_ms == 0)
        progress->estimate_ms = min_u64(view->next_draft_ms, ESTIMATE_MAX_MS);
    const uint32_t n_present = count_present(round, view);
    /* This node is always present, so a count above 1 means that a peer has called. */
    const bool is_called = progress->has_begun || is_needed || n_present > 1;
    const bool is_pausing =
        !progress->has_begun && view->now_ms < view->adopted_ms + pause_ms(round, view);
    /* The view is not current while this node is still catching up with the newest anchor, or has
     * no fresh news of the ledger. It then has no base for a draft. */
    if (!is_called || !view->is_current || is_pausing)
        return (struct round_action){.kind = ROUND_WAIT};
    progress->has_begun = true;
    if (view->now_ms >= progress->call_ms) {
        progress->call_ms = view->now_ms + CALL_MS;
        return (struct round_action){.kind = ROUND_CALL};
    }
    const bool has_quorum = n_present >= quorum_size(view->n);
    if (progress->quorum_ms == 0 && has_quorum)
        progress->quorum_ms = view->now_ms;
    for (uint32_t i = 0; progress->quorum_ms != 0 && i < view->n; i++) {
        const uint32_t peer = (uint32_t)((round->number + i) % view->n);
        if (is_to_judge(round, view, peer))
            return (struct round_action){.kind = ROUND_JUDGE, .peer = peer};
    }
    return act_as_proposer(round, view, has_quorum);
}
