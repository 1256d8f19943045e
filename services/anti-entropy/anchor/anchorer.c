/* Collects a quorum's signatures of the next anchor.
 *
 * A node that needs one calls, and the others join in. Once a quorum has called, the validators
 * propose in turn. A validator may sign several proposals: each is a true statement, and the ledger
 * takes the first. */
#include "services/anti-entropy/anchor/anchorer.h"

#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"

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
/* Computing anchors takes at most about one part in so many of the worker's time. */
#define DUTY 4u

static uint32_t quorum_of(const struct anchorer *anchorer)
{
    return quorum_size(anchorer->state->config.n);
}

static bool is_present(const struct anchorer *anchorer, uint32_t i)
{
    const struct merged_state *state = anchorer->state;

    return i == state->config.self ||
           (anchorer->peers[i].called_number == anchorer->round.number &&
            merged_now_ms(state) < anchorer->peers[i].called_ms + PRESENT_MS + 2 * state->draft_ms);
}

static uint32_t count_present(const struct anchorer *anchorer)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < anchorer->state->config.n; i++)
        n += is_present(anchorer, i);
    return n;
}

/* The validators take turns at going first, so that none can leave records out for long. */
static uint64_t turn_ms(const struct anchorer *anchorer, uint32_t validator)
{
    const struct merged_state *state = anchorer->state;
    uint64_t at_ms = anchorer->round.quorum_ms;

    MUST(state->config.n > 0 && validator < state->config.n);
    for (uint64_t i = anchorer->round.number; i % state->config.n != validator; i++)
        if (is_present(anchorer, (uint32_t)(i % state->config.n)))
            at_ms += ROUND_TURN_MS + 2 * state->draft_ms;
    return at_ms;
}

static bool is_needed(struct anchorer *anchorer, uint64_t now_ms)
{
    struct merged_state *state = anchorer->state;
    const uint64_t self = mark_at(merged_validators(state), state->config.self);
    bool has_news = false, has_fork = false;
    uint64_t own_room = 0;

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *feed = state->feeds[i];
        has_news |= merged_has_news(feed);
        has_fork |= merged_has_news(feed) && feed->fork_at > feed->anchored_size;
        own_room += feed->author == self && feed->is_telemetry ? feed->merged_room : 0;
    }
    if (!has_news || anchorer->news_ms == 0)
        anchorer->news_ms = has_news ? now_ms : 0;
    const bool is_filling =
        own_room > merged_history_max(state) / 2 && own_room > FILLING_BYTES_MIN;
    return has_fork || now_ms < anchorer->wanted_until_ms || is_filling ||
           propose_may_retire(anchorer) ||
           (has_news && now_ms >= anchorer->news_ms + state->config.interval_ms);
}

/* Setbacks last while their author's fork does. */
static void begin_number(struct anchorer *anchorer, uint64_t number)
{
    struct merged_state *state = anchorer->state;

    buf_release(&anchorer->round.own.bytes);
    anchorer->round = (struct round){.number = number};
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        bool has_fork = false;
        anchorer->peers[i].was_served = false;
        for (uint32_t k = 0; k < state->n_feeds; k++)
            has_fork |= state->feeds[k]->author == anchorer->setbacks[i].author &&
                        state->feeds[k]->fork_at > state->feeds[k]->anchored_size;
        if (!has_fork || anchorer->setbacks[i].n >= SETBACKS_MAX)
            anchorer->setbacks[i] = (struct setback){0, 0};
    }
}

/* ---- as a signer ---- */

static void consider(struct anchorer *anchorer, uint32_t from)
{
    struct merged_state *state = anchorer->state;
    struct round_peer *peer = &anchorer->peers[from];
    const uint64_t began_ms = merged_now_ms(state);
    uint64_t author = 0;

    if (peer->proposal.bytes.size == 0 || peer->proposal.is.number != anchorer->round.number ||
        began_ms < peer->judge_ms || began_ms < turn_ms(anchorer, from))
        return;
    const enum judgement judgement = judge_proposal(anchorer, from, &author);
    const uint64_t now_ms = merged_now_ms(state);
    peer->judge_ms = now_ms + DUTY * (now_ms - began_ms);
    if (judgement == JUDGED_EARLY)
        return;
    if (judgement == JUDGED_BAD) {
        merged_send(
            state, from, WIRE_anchor_vote,
            &(struct wire_anchor_vote){.content = peer->proposal.content, .author = author});
    } else {
        peer->signing = peer->proposal.content;
        merged_send(state, MERGED_TO_CONSENSUS, WIRE_anchor_sign,
                    &(struct wire_anchor_sign){buf_span(&peer->proposal.bytes)});
        if (!peer->was_served)
            anchorer->round.propose_ms = now_ms + 2 * (ROUND_TURN_MS + state->draft_ms);
        peer->was_served = true;
    }
    buf_release(&peer->proposal.bytes);
}

/* ---- as the proposer ---- */

static uint32_t n_needed(const struct anchorer *anchorer)
{
    return anchorer->round.own.is.unanimous != 0 ? anchorer->state->config.n : quorum_of(anchorer);
}

static void take_vote(struct anchorer *anchorer, uint32_t from, const struct wire_anchor_vote *vote)
{
    struct merged_state *state = anchorer->state;
    struct round *round = &anchorer->round;
    const struct approval *approval = (const void *)vote->signature.data;
    const uint64_t now_ms = merged_now_ms(state);

    if (round->own.bytes.size == 0 || !hash_eq(&vote->content, &round->own.content) ||
        (round->voted >> from & 1) != 0 || round->signatures.n >= n_needed(anchorer))
        return;
    round->voted |= UINT64_C(1) << from;
    if (vote->signature.size == sizeof(*approval) &&
        key_eq(&approval->key, &state->config.signers[from]) &&
        approval_verify(approval, &state->config.chain, &vote->content))
        (void)approvals_add(&round->signatures, approval);
    else
        round->blamed[round->n_refusals++] = vote->author;
    if (round->signatures.n >= n_needed(anchorer))
        round->end_ms = now_ms + ORDERING_MS;
    else if (round->n_refusals > state->config.n - n_needed(anchorer))
        round->end_ms = now_ms;
    else if ((uint32_t)__builtin_popcountll(round->voted) == quorum_of(anchorer))
        round->end_ms =
            now_ms + UNANIMITY_MS + state->draft_ms + (round->n_refusals > 0 ? MERGED_LACK_MS : 0);
}

/* A liar may blame anybody, so each failure follows only one refusal, and the refusals take turns.
 */
static void give_up(struct anchorer *anchorer, uint64_t now_ms)
{
    struct round *round = &anchorer->round;

    if (round->n_refusals > 0 && round->own.is.unanimous == 0)
        propose_set_back(anchorer,
                         round->blamed[(round->number + round->n_failures) % round->n_refusals]);
    round->n_failures++;
    if (round->own.is.unanimous == 0)
        round->propose_ms = now_ms + ROUND_TURN_MS + DUTY * anchorer->state->draft_ms;
    buf_release(&round->own.bytes);
}

static void begin_proposal(struct anchorer *anchorer)
{
    struct merged_state *state = anchorer->state;
    struct round *round = &anchorer->round;

    round->voted = round->submit_ms = round->signatures.n = round->n_refusals = 0;
    if (!propose(anchorer, round->n_failures == 0 && count_present(anchorer) == state->config.n)) {
        give_up(anchorer, merged_now_ms(state));
        return;
    }
    const struct span bytes = buf_span(&round->own.bytes);
    round->end_ms = merged_now_ms(state) + VOTES_MS + DUTY * state->draft_ms;
    merged_send(state, EXCHANGE_TO_ALL, WIRE_anchor_proposal,
                &(struct wire_anchor_proposal){bytes});
    merged_send(state, MERGED_TO_CONSENSUS, WIRE_anchor_sign, &(struct wire_anchor_sign){bytes});
}

static void submit(struct anchorer *anchorer)
{
    struct payload_ObservationsAnchored anchor = anchorer->round.own.is;
    struct buf bytes;

    anchor.signatures = approvals_bytes(&anchorer->round.signatures);
    anchor_payload(&anchor, &bytes);
    merged_send(anchorer->state, MERGED_TO_CONSENSUS, WIRE_anchor_submit,
                &(struct wire_anchor_submit){buf_span(&bytes)});
    buf_release(&bytes);
    anchorer->round.submit_ms = merged_now_ms(anchorer->state) + SUBMIT_MS;
}

static void lead(struct anchorer *anchorer)
{
    const struct round *round = &anchorer->round;
    const uint64_t now_ms = merged_now_ms(anchorer->state);

    if (round->own.bytes.size == 0) {
        if (now_ms >= round->propose_ms &&
            now_ms >= turn_ms(anchorer, anchorer->state->config.self) + GATHER_MS)
            begin_proposal(anchorer);
    } else if (now_ms >= round->end_ms) {
        give_up(anchorer, now_ms);
    } else if (round->signatures.n >= n_needed(anchorer) && now_ms >= round->submit_ms) {
        submit(anchorer);
    }
}

/* ---- inputs ---- */

void anchorer_signed(struct anchorer *anchorer, const struct wire_anchor_vote *vote)
{
    struct merged_state *state = anchorer->state;

    take_vote(anchorer, state->config.self, vote);
    for (uint32_t i = 0; i < state->config.n; i++)
        if (hash_eq(&anchorer->peers[i].signing, &vote->content))
            merged_send(state, i, WIRE_anchor_vote, vote);
}

void anchorer_take(struct anchorer *anchorer, uint32_t peer, const struct wire_message *message)
{
    struct merged_state *state = anchorer->state;
    struct round_peer *from = &anchorer->peers[peer];

    if (message->id == WIRE_anchor_vote) {
        take_vote(anchorer, peer, &message->anchor_vote);
    } else if (message->id == WIRE_anchor_proposal) {
        if (!anchor_copy_set(&from->proposal, message->anchor_proposal.anchor))
            merged_strike(state, peer, "a malformed anchor");
        from->proposal.came_ms = from->called_ms = merged_now_ms(state);
    } else if (message->id == WIRE_anchor_call) {
        /* The first call may just be faster than this node's ledger. */
        if (message->anchor_call.number == from->called_number &&
            from->called_number > anchorer->round.number && !follower_is_behind(anchorer->follower))
            follower_survey(anchorer->follower);
        from->called_number = message->anchor_call.number;
        from->called_ms = merged_now_ms(state);
    }
}

void anchorer_turn(struct anchorer *anchorer)
{
    struct merged_state *state = anchorer->state;
    struct round *round = &anchorer->round;
    const uint64_t now_ms = merged_now_ms(state);
    const uint64_t last = state->base.is.number > anchorer->follower->ledger.is.number
                              ? state->base.is.number
                              : anchorer->follower->ledger.is.number;

    if (anchorer->n_adopted != state->n_adopted)
        anchorer->news_ms = anchorer->wanted_until_ms = 0;
    anchorer->n_adopted = state->n_adopted;
    if (state->config.self >= state->config.n)
        return;
    if (round->number != last + 1)
        begin_number(anchorer, last + 1);
    const bool is_called = is_needed(anchorer, now_ms) || count_present(anchorer) > 1;
    if (!follower_is_current(anchorer->follower) ||
        now_ms < state->adopted_ms + GAP_MIN_MS + 2 * state->draft_ms ||
        (round->began_ms == 0 && !is_called))
        return;
    if (round->began_ms == 0)
        round->began_ms = now_ms;
    if (now_ms >= round->call_ms) {
        round->call_ms = now_ms + CALL_MS;
        merged_send(state, EXCHANGE_TO_ALL, WIRE_anchor_call,
                    &(struct wire_anchor_call){round->number});
    }
    const bool has_quorum = count_present(anchorer) >= quorum_of(anchorer);
    if (round->quorum_ms == 0 && has_quorum)
        round->quorum_ms = now_ms;
    for (uint32_t i = 0; round->quorum_ms != 0 && i < state->config.n; i++)
        consider(anchorer, (uint32_t)((round->number + i) % state->config.n));
    if (has_quorum || round->own.bytes.size > 0)
        lead(anchorer);
}

void anchorer_want(struct anchorer *anchorer, uint64_t until_ms)
{
    anchorer->wanted_until_ms = until_ms;
}

bool anchorer_is_agreeing(const struct anchorer *anchorer)
{
    return anchorer->round.quorum_ms != 0;
}

void anchorer_release(struct anchorer *anchorer)
{
    buf_release(&anchorer->round.own.bytes);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        buf_release(&anchorer->peers[i].proposal.bytes);
}
