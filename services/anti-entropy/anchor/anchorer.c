#include "services/anti-entropy/anchor/anchorer.h"

#include "common/platform/os/log.h"
#include "common/pure/governance/rules.h"
#include "common/pure/observe/merge_upkeep.h"
#include "services/anti-entropy/anchor/proposal.h"

static_assert(2 * FEEDS_MAX <= VIEW_FEEDS_MAX, "a view has all feeds of the merged state");

/* ---- facts ---- */

/* Only a sealed cut continues a converted state, even if a recovery has brought back older rules.
 */
static void examine_base(struct anchorer *anchorer)
{
    const struct merged_state *state = anchorer->state;

    if (hash_eq(&anchorer->examined_base, &state->base.id))
        return;
    struct cache base = {.tables = state->tables, .layer = LAYER_BASE};
    struct merge merge = {.map = cache_map(&base)};
    anchorer->is_base_converted = merge_is_converted(&merge);
    merge_load_joint(&merge);
    anchorer->base_joint = merge.joint;
    cache_forget(&base);
    if (tables_are_good(state->tables))
        anchorer->examined_base = state->base.id;
}

static struct anchor_view view_without_feeds(const struct anchorer *anchorer)
{
    const struct merged_state *state = anchorer->state;
    const struct worker_config *config = &state->config;
    const struct follower *follower = anchorer->follower;

    return (struct anchor_view){
        .now_ms = merged_now_ms(state),
        .wall_ms = merged_wall_ms(state),
        .chain = config->chain,
        .epoch = config->epoch,
        .n = config->n,
        .self = config->self,
        .validators = merged_validators(state),
        .signers = config->signers,
        .feed_keys = &config->feed_keys,
        .has_unlisted_key = config->has_unlisted_key,
        .needs_sealed_cuts = config->rules >= RULES_LAWFUL_MERGE || anchorer->is_base_converted,
        .joint = state->joint,
        .joint_ms = state->joint_ms,
        .cut_bytes_max = config->cut_bytes_max,
        .interval_ms = config->interval_ms,
        .horizon_delay_ms = config->horizon_ms,
        .history_bytes_max = merged_history_max(state),
        .drops_history = config->keep_ms > 0 || config->keep_bytes > 0,
        .ledger_number = follower->ledger.is.number,
        .ledger_manifest = follower->ledger.is.manifest,
        .is_ledger_sealed = follower->ledger.is_sealed,
        .is_ledger_pruned = follower->is_pruned,
        .base = &state->base.is,
        .base_id = state->base.id,
        .base_joint = anchorer->base_joint,
        .is_current = follower_is_current(follower),
        .adopted_ms = state->adopted_ms,
        .draft_ms = state->draft_ms,
        .next_draft_ms = state->unanchored_ms,
        .expiry_ms = state->expiry_ms,
        .is_short_of_room = state->is_short_of_room,
        .has_dispute = state->slicer.merge.has_dispute,
        .do_all_answer = follower_hears_all(follower),
    };
}

static struct anchor_view view_of(struct anchorer *anchorer)
{
    struct anchor_view view = view_without_feeds(anchorer);

    view.feeds = anchorer->feeds;
    view.n_feeds = anchorer->state->n_feeds;
    for (uint32_t i = 0; i < view.n_feeds; i++) {
        const struct merged_feed *feed = anchorer->state->feeds[i];
        anchorer->feeds[i] = (struct feed_view){
            .id = feed->id,
            .author = feed->author,
            .space = feed->space,
            .incarnation = feed->incarnation,
            .size = feed->size,
            .anchored_size = feed->anchored_size,
            .fork_at = feed->fork_at,
            .forked_ms = feed->forked_ms,
            .is_telemetry = feed->is_telemetry,
            .is_matched = feed->is_matched,
            .is_retired = feed->is_retired,
            .is_premature = feed->is_premature,
            .head = span_of(feed->head, feed->head_size),
            .unanchored_bytes = feed->merged_room,
            .is_closed = (feed->flags & ANCHORED_CLOSED) != 0,
            .has_new_records = merged_has_news(feed),
        };
    }
    return view;
}

/* ---- actions ---- */

static void ask_to_sign(struct merged_state *state, const struct anchor_copy *anchor)
{
    merged_send(state, MERGED_TO_CONSENSUS, WIRE_anchor_sign,
                &(struct wire_anchor_sign){buf_span(&anchor->bytes)});
}

static void judge(struct anchorer *anchorer, const struct anchor_view *view, uint32_t peer)
{
    struct merged_state *state = anchorer->state;
    struct anchor_copy *proposal = &anchorer->proposals[peer];
    const struct anchor_judgement judgement = anchor_examine(state, view, peer, proposal);
    const struct anchor_view after = view_without_feeds(anchorer);

    round_judged(&anchorer->round, &after, peer, judgement.verdict, after.now_ms - view->now_ms);
    switch (judgement.verdict) {
    case ANCHOR_EARLY:
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_HURRY});
        return;
    case ANCHOR_BAD:
        LOG_INFO("anchor_not_signed", F_U64("proposer", peer), F_STR("reason", judgement.flaw));
        merged_send(
            state, peer, WIRE_anchor_vote,
            &(struct wire_anchor_vote){.content = proposal->content, .author = judgement.author});
        break;
    case ANCHOR_GOOD:
        anchorer->signing[peer] = proposal->content;
        ask_to_sign(state, proposal);
        break;
    }
    anchor_copy_release(proposal);
}

static void propose(struct anchorer *anchorer, const struct anchor_view *view, enum horizon_aim aim)
{
    const struct blame *blame = &anchorer->round.blame;
    struct own_proposal own = anchor_propose(anchorer->state, view, blame, aim, &anchorer->own);

    /* The others would not sign it (see anchor_examine). */
    if (own.is_made && own.is_unanimous && anchorer->state->has_draft_cut_short) {
        const struct anchor_view later = view_of(anchorer);
        own = anchor_propose(anchorer->state, &later, blame, HORIZON_BY_QUORUM, &anchorer->own);
    }
    const struct anchor_view after = view_without_feeds(anchorer);

    round_proposed(&anchorer->round, &after, &own);
    if (!own.is_made)
        return;
    merged_send(anchorer->state, EXCHANGE_TO_ALL, WIRE_anchor_proposal,
                &(struct wire_anchor_proposal){buf_span(&anchorer->own.bytes)});
    ask_to_sign(anchorer->state, &anchorer->own);
}

static void submit(struct anchorer *anchorer)
{
    struct payload_ObservationsAnchored anchor = anchorer->own.is;
    struct buf bytes;

    anchor.signatures = approvals_bytes(&anchorer->round.attempt.signatures);
    anchor_payload(&anchor, &bytes);
    merged_send(anchorer->state, MERGED_TO_CONSENSUS, WIRE_anchor_submit,
                &(struct wire_anchor_submit){buf_span(&bytes)});
    buf_release(&bytes);
}

/* Returns false if there was nothing to do. */
static bool act(struct anchorer *anchorer, const struct anchor_view *view,
                struct round_action action)
{
    switch (action.kind) {
    case ROUND_WAIT:
        return false;
    case ROUND_CALL:
        merged_send(anchorer->state, EXCHANGE_TO_ALL, WIRE_anchor_call,
                    &(struct wire_anchor_call){anchorer->round.number});
        break;
    case ROUND_JUDGE:
        judge(anchorer, view, action.peer);
        break;
    case ROUND_PROPOSE:
        propose(anchorer, view, action.aim);
        break;
    case ROUND_SUBMIT:
        submit(anchorer);
        break;
    }
    return true;
}

void anchorer_turn(struct anchorer *anchorer)
{
    examine_base(anchorer);
    struct anchor_view view = view_of(anchorer);

    if (anchorer->n_adopted != anchorer->state->n_adopted) {
        anchorer->n_adopted = anchorer->state->n_adopted;
        anchorer->due_ms = 0;
        need_note_anchor(&anchorer->need);
    }
    if (view.self >= view.n)
        return;
    const enum anchor_reason reason = need_of_anchor(&anchorer->need, &view);
    const bool is_needed = reason != ANCHOR_NOT_NEEDED && reason != ANCHOR_IF_ALL_ANSWER;
    if (reason == ANCHOR_IF_ALL_ANSWER)
        follower_probe(anchorer->follower);
    if (!is_needed && !anchorer->round.progress.has_begun &&
        !follower_is_behind(anchorer->follower))
        anchorer->due_ms = 0;
    else if (anchorer->due_ms == 0)
        anchorer->due_ms = view.now_ms;
    while (act(anchorer, &view, round_next(&anchorer->round, &view, is_needed)))
        view = view_of(anchorer);
}

/* ---- messages ---- */

void anchorer_signed(struct anchorer *anchorer, const struct wire_anchor_vote *vote)
{
    const struct anchor_view view = view_without_feeds(anchorer);

    round_take_vote(&anchorer->round, &view, view.self, vote);
    for (uint32_t i = 0; i < view.n; i++)
        if (hash_eq(&anchorer->signing[i], &vote->content))
            merged_send(anchorer->state, i, WIRE_anchor_vote, vote);
}

void anchorer_take(struct anchorer *anchorer, uint32_t peer, const struct wire_message *message)
{
    const struct anchor_view view = view_without_feeds(anchorer);
    struct anchor_copy *proposal = &anchorer->proposals[peer];

    if (message->id == WIRE_anchor_vote) {
        round_take_vote(&anchorer->round, &view, peer, &message->anchor_vote);
    } else if (message->id == WIRE_anchor_proposal) {
        if (!anchor_copy_set(proposal, message->anchor_proposal.anchor))
            merged_strike(anchorer->state, peer, "a malformed anchor");
        proposal->came_ms = view.now_ms;
        round_take_proposal(&anchorer->round, &view, peer, proposal->is.number);
    } else if (message->id == WIRE_anchor_call) {
        const bool is_ahead =
            round_take_call(&anchorer->round, &view, peer, message->anchor_call.number);
        if (is_ahead && !follower_is_behind(anchorer->follower))
            follower_survey(anchorer->follower);
    }
}

void anchorer_want(struct anchorer *anchorer, uint64_t until_ms)
{
    anchorer->need.wanted_until_ms = until_ms;
}

bool anchorer_is_agreeing(const struct anchorer *anchorer)
{
    return anchorer->round.progress.quorum_ms != 0;
}

void anchorer_release(struct anchorer *anchorer)
{
    anchor_copy_release(&anchorer->own);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        anchor_copy_release(&anchorer->proposals[i]);
}
