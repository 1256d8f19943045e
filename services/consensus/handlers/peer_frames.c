/* Frames from the other validators: decoded, counted when refused, passed to their handlers. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

/* Taken per turn before others get theirs: so many frames, for no longer than this. */
constexpr unsigned BUS_BUDGET = 256;
constexpr unsigned BUS_TURN_MS = 5;

/* 0: the message does not say, or its handler looks. */
static uint64_t epoch_of(const struct wire_message *message)
{
    if (message->id == WIRE_vote)
        return message->vote.rank.epoch;
    if (message->id == WIRE_commit_vote)
        return message->commit_vote.rank.epoch;
    return message->id == WIRE_timeout ? message->timeout.epoch : 0;
}

/* A node that cannot store or execute what is committed accepts nothing that would add to it. It
 * falls behind, and catches up when it can. */
static bool is_backlogged(const struct node *node)
{
    return commit_log_is_busy(&node->log);
}

static bool is_taken(const struct node *node, uint32_t from, enum wire_id id)
{
    if (node->driver.phase == NODE_LOADING || ignored_drops(&node->ignored, from, id) ||
        state_intake_is_installing(&node->state_intake))
        return false;
    if (id == WIRE_state_query || id == WIRE_state_offer || id == WIRE_piece_request ||
        id == WIRE_piece || id == WIRE_history_request || id == WIRE_history ||
        id == WIRE_line_test || id == WIRE_line_filler || id == WIRE_bundle_held)
        return true;
    return !is_backlogged(node) || id == WIRE_range || id == WIRE_range_request ||
           id == WIRE_outline_request || id == WIRE_block_request || id == WIRE_bundle_request ||
           id == WIRE_bundles_lost || id == WIRE_rank_query || id == WIRE_position_query ||
           id == WIRE_position_answer || id == WIRE_pruned;
}

#define DISPATCH(wire, name)                                                                       \
    case WIRE_##name:                                                                              \
        on_##name(node, from, &message->name, frame);                                              \
        return true;

static bool dispatch(struct node *node, uint32_t from, const struct wire_message *message,
                     struct span frame)
{
    switch ((unsigned)message->id) {
        CONSENSUS_MESSAGES(DISPATCH)
    }
    return false; /* a client's message, or a record: not between validators */
}

static bool handle(struct node *node, const struct bus_message *frame,
                   const struct wire_message *message)
{
    uint64_t epoch = epoch_of(message);

    if (epoch != 0 && !peers_is_of_epoch(&node->peers, frame->from, epoch))
        return true;
    misbehaviour_handle(&node->misbehaviour, message->id, frame->body);
    bool is_known = dispatch(node, frame->from, message, frame->body);
    misbehaviour_handled(&node->misbehaviour);
    return is_known;
}

static void take(struct node *node, const struct bus_message *frame)
{
    struct wire_message message;
    enum wire_verdict verdict = wire_decode(frame->body, &message);

    if (verdict != WIRE_OK) {
        peers_refuse(&node->peers, frame->from, LABEL_malformed, wire_verdict_text(verdict));
        return;
    }
    lines_saw_frame(&node->status, frame->from, message.id, frame->body.size);
    if (is_taken(node, frame->from, message.id) &&
        peers_may_be_checked(&node->peers, frame->from, message.id) &&
        !handle(node, frame, &message))
        peers_refuse(&node->peers, frame->from, LABEL_malformed, wire_name(message.id));
}

bool peer_frames_on_bus(void *arg, short)
{
    struct node *node = arg;
    struct bus_message frame;
    uint64_t until_ms = clock_mono_ms() + BUS_TURN_MS;

    for (uint32_t i = 0; i < BUS_BUDGET && clock_mono_ms() < until_ms; i++) {
        switch (bus_receive(node->peers.bus, &frame)) {
        case BUS_NOTHING:
            return false;
        case BUS_REFUSED:
            metric_add(node->env->metrics, METRIC_peer_refused_total, LABEL_rate, 1);
            break;
        case BUS_MESSAGE:
            take(node, &frame);
            bus_message_release(&frame);
            break;
        }
    }
    return true;
}
