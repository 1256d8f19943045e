/* Collects a quorum's signatures of the next anchor.
 *
 * A node that needs one calls, and the others join in. Once a quorum has called, the validators
 * propose in turn. A validator may sign several proposals: each is a true statement, and the ledger
 * takes the first. */
#include "common/pure/cert/cert.h"
#include "services/anti-entropy/keeper/keeper.h"
#include "common/pure/base/must.h"

#define CALL_MS 1000u
#define PRESENT_MS 4000u
/* For the calls of the others, and after a quorum's votes for the last ones. */
#define GATHER_MS 300u
#define UNANIMITY_MS 1500u
#define VOTES_MS 10000u
#define SUBMIT_MS 5000u
#define ORDERING_MS 30000u
#define GAP_MIN_MS 1000u
/* A tiny retention does not cause an anchor for every report. */
#define FILLING_BYTES_MIN (256u * KIB)
/* Computing anchors takes at most about one part in so many of the keeper's time. */
#define DUTY 4u

static uint32_t quorum_of(const struct keeper *keeper)
{
    return quorum_size(keeper->config.n);
}

static bool is_present(const struct keeper *keeper, uint32_t i)
{
    return i == keeper->config.self ||
           (keeper->peers[i].called_number == keeper->round.number &&
            keeper_now_ms(keeper) < keeper->peers[i].called_ms + PRESENT_MS + 2 * keeper->draft_ms);
}

static uint32_t count_present(const struct keeper *keeper)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < keeper->config.n; i++)
        n += is_present(keeper, i);
    return n;
}

/* The validators take turns at going first, so that none can leave records out for long. */
static uint64_t turn_ms(const struct keeper *keeper, uint32_t validator)
{
    uint64_t at_ms = keeper->round.quorum_ms;

    MUST(keeper->config.n > 0 && validator < keeper->config.n);
    for (uint64_t i = keeper->round.number; i % keeper->config.n != validator; i++)
        if (is_present(keeper, (uint32_t)(i % keeper->config.n)))
            at_ms += ROUND_TURN_MS + 2 * keeper->draft_ms;
    return at_ms;
}

static bool is_needed(struct keeper *keeper, uint64_t now_ms)
{
    const uint64_t self = mark_at(keeper_validators(keeper), keeper->config.self);
    bool has_news = false, has_fork = false;
    uint64_t own_room = 0;

    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        const struct kept_feed *feed = keeper->feeds[i];
        has_news |= propose_has_news(feed);
        has_fork |= propose_has_news(feed) && feed->fork_at > feed->anchored_size;
        own_room += feed->author == self && feed->is_telemetry ? feed->merged_room : 0;
    }
    if (!has_news || keeper->news_ms == 0)
        keeper->news_ms = has_news ? now_ms : 0;
    const bool is_filling =
        own_room > keeper_history_max(keeper) / 2 && own_room > FILLING_BYTES_MIN;
    return has_fork || now_ms < keeper->wanted_until_ms || is_filling ||
           propose_may_retire(keeper) ||
           (has_news && now_ms >= keeper->news_ms + keeper->config.interval_ms);
}

/* Setbacks last while their author's fork does. */
static void begin_number(struct keeper *keeper, uint64_t number)
{
    buf_release(&keeper->round.own.bytes);
    keeper->round = (struct round){.number = number};
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        bool has_fork = false;
        keeper->peers[i].was_served = false;
        for (uint32_t k = 0; k < keeper->n_feeds; k++)
            has_fork |= keeper->feeds[k]->author == keeper->setbacks[i].author &&
                        keeper->feeds[k]->fork_at > keeper->feeds[k]->anchored_size;
        if (!has_fork || keeper->setbacks[i].n >= SETBACKS_MAX)
            keeper->setbacks[i] = (struct setback){0, 0};
    }
}

/* ---- as a signer ---- */

static void consider(struct keeper *keeper, uint32_t from)
{
    struct keeper_peer *peer = &keeper->peers[from];
    const uint64_t began_ms = keeper_now_ms(keeper);
    uint64_t author = 0;

    if (peer->proposal.bytes.size == 0 || peer->proposal.is.number != keeper->round.number ||
        began_ms < peer->judge_ms || began_ms < turn_ms(keeper, from))
        return;
    const enum judgement judgement = judge_proposal(keeper, from, &author);
    const uint64_t now_ms = keeper_now_ms(keeper);
    peer->judge_ms = now_ms + DUTY * (now_ms - began_ms);
    if (judgement == JUDGED_EARLY)
        return;
    if (judgement == JUDGED_BAD) {
        keeper_send(
            keeper, from, WIRE_anchor_vote,
            &(struct wire_anchor_vote){.content = peer->proposal.content, .author = author});
    } else {
        peer->signing = peer->proposal.content;
        keeper_send(keeper, KEEPER_TO_CONSENSUS, WIRE_anchor_sign,
                    &(struct wire_anchor_sign){buf_span(&peer->proposal.bytes)});
        if (!peer->was_served)
            keeper->round.propose_ms = now_ms + 2 * (ROUND_TURN_MS + keeper->draft_ms);
        peer->was_served = true;
    }
    buf_release(&peer->proposal.bytes);
}

/* ---- as the proposer ---- */

static uint32_t n_needed(const struct keeper *keeper)
{
    return keeper->round.own.is.unanimous != 0 ? keeper->config.n : quorum_of(keeper);
}

static void take_vote(struct keeper *keeper, uint32_t from, const struct wire_anchor_vote *vote)
{
    struct round *round = &keeper->round;
    const struct approval *approval = (const void *)vote->signature.data;
    const uint64_t now_ms = keeper_now_ms(keeper);

    if (round->own.bytes.size == 0 || !hash_eq(&vote->content, &round->own.content) ||
        (round->voted >> from & 1) != 0 || round->signatures.n >= n_needed(keeper))
        return;
    round->voted |= UINT64_C(1) << from;
    if (vote->signature.size == sizeof(*approval) &&
        key_eq(&approval->key, &keeper->config.signers[from]) &&
        approval_verify(approval, &keeper->config.chain, &vote->content))
        (void)approvals_add(&round->signatures, approval);
    else
        round->blamed[round->n_refusals++] = vote->author;
    if (round->signatures.n >= n_needed(keeper))
        round->end_ms = now_ms + ORDERING_MS;
    else if (round->n_refusals > keeper->config.n - n_needed(keeper))
        round->end_ms = now_ms;
    else if ((uint32_t)__builtin_popcountll(round->voted) == quorum_of(keeper))
        round->end_ms =
            now_ms + UNANIMITY_MS + keeper->draft_ms + (round->n_refusals > 0 ? KEEPER_LACK_MS : 0);
}

/* A liar may blame anybody, so each failure follows only one refusal, and the refusals take turns.
 */
static void give_up(struct keeper *keeper, uint64_t now_ms)
{
    struct round *round = &keeper->round;

    if (round->n_refusals > 0 && round->own.is.unanimous == 0)
        propose_set_back(keeper,
                         round->blamed[(round->number + round->n_failures) % round->n_refusals]);
    round->n_failures++;
    if (round->own.is.unanimous == 0)
        round->propose_ms = now_ms + ROUND_TURN_MS + DUTY * keeper->draft_ms;
    buf_release(&round->own.bytes);
}

static void begin_proposal(struct keeper *keeper)
{
    struct round *round = &keeper->round;

    round->voted = round->submit_ms = round->signatures.n = round->n_refusals = 0;
    if (!propose(keeper, round->n_failures == 0 && count_present(keeper) == keeper->config.n)) {
        give_up(keeper, keeper_now_ms(keeper));
        return;
    }
    const struct span bytes = buf_span(&round->own.bytes);
    round->end_ms = keeper_now_ms(keeper) + VOTES_MS + DUTY * keeper->draft_ms;
    keeper_send(keeper, EXCHANGE_TO_ALL, WIRE_anchor_proposal,
                &(struct wire_anchor_proposal){bytes});
    keeper_send(keeper, KEEPER_TO_CONSENSUS, WIRE_anchor_sign, &(struct wire_anchor_sign){bytes});
}

static void submit(struct keeper *keeper)
{
    struct payload_ObservationsAnchored anchor = keeper->round.own.is;
    struct buf bytes;

    anchor.signatures = approvals_bytes(&keeper->round.signatures);
    anchor_payload(&anchor, &bytes);
    keeper_send(keeper, KEEPER_TO_CONSENSUS, WIRE_anchor_submit,
                &(struct wire_anchor_submit){buf_span(&bytes)});
    buf_release(&bytes);
    keeper->round.submit_ms = keeper_now_ms(keeper) + SUBMIT_MS;
}

static void lead(struct keeper *keeper)
{
    const struct round *round = &keeper->round;
    const uint64_t now_ms = keeper_now_ms(keeper);

    if (round->own.bytes.size == 0) {
        if (now_ms >= round->propose_ms &&
            now_ms >= turn_ms(keeper, keeper->config.self) + GATHER_MS)
            begin_proposal(keeper);
    } else if (now_ms >= round->end_ms) {
        give_up(keeper, now_ms);
    } else if (round->signatures.n >= n_needed(keeper) && now_ms >= round->submit_ms) {
        submit(keeper);
    }
}

/* ---- inputs ---- */

void round_signed(struct keeper *keeper, const struct wire_anchor_vote *vote)
{
    take_vote(keeper, keeper->config.self, vote);
    for (uint32_t i = 0; i < keeper->config.n; i++)
        if (hash_eq(&keeper->peers[i].signing, &vote->content))
            keeper_send(keeper, i, WIRE_anchor_vote, vote);
}

void round_take(struct keeper *keeper, uint32_t peer, const struct wire_message *message)
{
    struct keeper_peer *from = &keeper->peers[peer];

    if (message->id == WIRE_anchor_vote) {
        take_vote(keeper, peer, &message->anchor_vote);
    } else if (message->id == WIRE_anchor_proposal) {
        if (!anchor_copy_set(&from->proposal, message->anchor_proposal.anchor))
            keeper_strike(keeper, peer, "a malformed anchor");
        from->proposal.came_ms = from->called_ms = keeper_now_ms(keeper);
    } else if (message->id == WIRE_anchor_call) {
        /* The first call may just be faster than this node's ledger. */
        if (message->anchor_call.number == from->called_number &&
            from->called_number > keeper->round.number && !follow_is_behind(keeper))
            follow_survey(keeper);
        from->called_number = message->anchor_call.number;
        from->called_ms = keeper_now_ms(keeper);
    }
}

void round_turn(struct keeper *keeper)
{
    struct round *round = &keeper->round;
    const uint64_t now_ms = keeper_now_ms(keeper);
    const uint64_t last = keeper->base.is.number > keeper->ledger.is.number
                              ? keeper->base.is.number
                              : keeper->ledger.is.number;

    if (keeper->config.self >= keeper->config.n)
        return;
    if (round->number != last + 1)
        begin_number(keeper, last + 1);
    const bool is_called = is_needed(keeper, now_ms) || count_present(keeper) > 1;
    if (!follow_is_current(keeper) ||
        now_ms < keeper->adopted_ms + GAP_MIN_MS + 2 * keeper->draft_ms ||
        (round->began_ms == 0 && !is_called))
        return;
    if (round->began_ms == 0)
        round->began_ms = now_ms;
    if (now_ms >= round->call_ms) {
        round->call_ms = now_ms + CALL_MS;
        keeper_send(keeper, EXCHANGE_TO_ALL, WIRE_anchor_call,
                    &(struct wire_anchor_call){round->number});
    }
    const bool has_quorum = count_present(keeper) >= quorum_of(keeper);
    if (round->quorum_ms == 0 && has_quorum)
        round->quorum_ms = now_ms;
    for (uint32_t i = 0; round->quorum_ms != 0 && i < keeper->config.n; i++)
        consider(keeper, (uint32_t)((round->number + i) % keeper->config.n));
    if (has_quorum || round->own.bytes.size > 0)
        lead(keeper);
}
