#include "services/anti-entropy/worker/merger.h"

#include "services/anti-entropy/merged/align.h"
#include "services/anti-entropy/merged/base.h"
#include "services/anti-entropy/merged/live.h"

constexpr unsigned BUSY_TURN_MS = 50;
constexpr unsigned IDLE_TURN_MS = 1000;

void merger_init(struct merger *merger, struct merged_host host)
{
    merger->state.host = host;
    merger->state.expiry_ms = UINT64_MAX;
    merger->endorser.state = &merger->state;
    merger->follower.state = &merger->state;
    merger->anchorer.state = &merger->state;
    merger->anchorer.follower = &merger->follower;
}

void merger_load(struct merger *merger)
{
    struct merged_state *state = &merger->state;

    follower_reset(&merger->follower);
    state->drafted_content = (struct hash){{0}};
    base_load(state);
    live_load(state, false);
    /* Whether an item counts depends on the validators, and the stored live state may have been
     * merged before they changed. */
    if (state->config.has_anchors && tables_are_good(state->tables) &&
        !span_eq(merged_validators(state), state->base.is.validators))
        live_rebuild(state);
    state->host.changed(state->host.context, span_of(nullptr, 0));
    state->is_loaded = tables_are_good(state->tables);
}

void merger_release(struct merger *merger)
{
    anchorer_release(&merger->anchorer);
    follower_release(&merger->follower);
    merged_release(&merger->state);
}

static bool takes_frames(const struct merged_state *state)
{
    return state->is_loaded && state->config.has_anchors;
}

static void take_from_peer(struct merger *merger, const struct peer_frame *from)
{
    struct wire_message message;

    if (!takes_frames(&merger->state) || from->peer >= merger->state.config.n ||
        wire_decode(from->frame, &message) != WIRE_OK)
        return;
    follower_take(&merger->follower, from->peer, &message, from->frame);
    anchorer_take(&merger->anchorer, from->peer, &message);
}

static void take_joint(struct merged_state *state, const struct wire_joint_news *news)
{
    const struct joint_spaces joint = {space_set_of(news->joint),
                                       space_set_of(news->founded_joint)};

    if (joint_spaces_eq(&joint, &state->joint))
        return;
    state->joint = joint;
    state->joint_ms = merged_now_ms(state);
    if (state->is_loaded)
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_HURRY});
}

static void take_from_consensus(struct merger *merger, struct span frame)
{
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK)
        return;
    if (message.id == WIRE_joint_news)
        take_joint(&merger->state, &message.joint_news);
    if (!takes_frames(&merger->state))
        return;
    if (message.id == WIRE_anchor_news)
        follower_news(&merger->follower, &message.anchor_news);
    else if (message.id == WIRE_anchor_pruned)
        follower_pruned(&merger->follower, &message.anchor_pruned);
    else if (message.id == WIRE_claim_answer)
        endorser_take(&merger->endorser, &message.claim_answer);
    else if (message.id == WIRE_reports_denied) /* only an anchor takes back what was shown */
        anchorer_want(&merger->anchorer, merged_now_ms(&merger->state) + REPORT_AGE_MAX_MS);
    else if (message.id == WIRE_anchor_vote)
        anchorer_signed(&merger->anchorer, &message.anchor_vote);
}

static void take_retired(struct merged_state *state, const struct hash *id)
{
    struct merged_feed *feed = merged_find(state, id);

    if (feed != nullptr)
        feed->has_left = true;
}

void merger_take(struct merger *merger, const struct to_worker *message)
{
    struct merged_state *state = &merger->state;

    switch (message->kind) {
    case TO_WORKER_CONFIG:
        merged_take_config(state, message->config);
        break;
    case TO_WORKER_FEED:
        merged_take_feed(state, &message->feed);
        break;
    case TO_WORKER_RETIRED:
        take_retired(state, &message->retired);
        break;
    case TO_WORKER_FORK:
        tables_put_fork(state->tables, &message->fork.feed, message->fork.our_head,
                        message->fork.their_head, merged_wall_ms(state));
        tables_commit(state->tables);
        break;
    case TO_WORKER_PEER:
        take_from_peer(merger, &message->peer);
        break;
    case TO_WORKER_CONSENSUS:
        take_from_consensus(merger, message->consensus);
        break;
    case TO_WORKER_REQUEST:
    case TO_WORKER_WRITTEN:
    case TO_WORKER_IMPORTED:
        break;
    }
}

uint64_t merger_turn(struct merger *merger)
{
    struct merged_state *state = &merger->state;

    align_feeds(state);
    if (live_has_old_rules(state))
        live_rebuild(state);
    const bool is_merged = !live_step(state);
    const bool is_endorsing = endorser_turn(&merger->endorser);
    if (merger->endorser.needs_anchor)
        anchorer_want(&merger->anchorer, merged_now_ms(state) + REPORT_AGE_MAX_MS);
    merger->endorser.needs_anchor = false;
    base_scrub(state, merger->follower.ledger.is.number > 0);
    if (state->config.has_anchors) {
        follower_turn(&merger->follower, anchorer_is_agreeing(&merger->anchorer));
        anchorer_turn(&merger->anchorer);
    }
    if (!is_merged)
        return 0;
    const bool is_busy = state->merge_ms != 0 || state->live.dirty != nullptr || is_endorsing ||
                         anchorer_is_agreeing(&merger->anchorer) ||
                         follower_is_busy(&merger->follower);
    return is_busy ? BUSY_TURN_MS : IDLE_TURN_MS;
}
