/* heartbeat: the leader's pulse, a validator's sign of life, or the answer to ours. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

/* Answers beyond those that the protocol needs, so that everybody can measure everybody. */
#define ANSWER_PERIOD_MS 2000u

static void measure(struct node *node, uint32_t from, const struct wire_heartbeat *message)
{
    const struct answer_times times = {.stamp_ms = message->stamp_ms,
                                       .now_ms = clock_mono_ms(),
                                       .sent_ms = message->sent_ms,
                                       .wall_ms = clock_wall_ms()};
    const struct watched_peer *peer = &node->watch.peers[from];

    if (from >= node->members->n)
        return;
    peer_watch_measure(&node->watch, from, &times);
    if (peer->is_measured)
        metric_set_at(node->env->metrics, METRIC_peer_rtt, from, (double)peer->rtt_ms / 1e3);
    if (peer->is_clock_known)
        metric_set_at(node->env->metrics, METRIC_clock_offset, from,
                      (double)peer->clock_offset_ms / 1e3);
}

/* The core answers the leader. */
static void answer_presence(struct node *node, uint32_t from)
{
    struct watched_peer *peer = &node->watch.peers[from];
    uint64_t now_ms = clock_mono_ms();

    if (peer->answered_ms != 0 && now_ms < peer->answered_ms + ANSWER_PERIOD_MS)
        return;
    peer->answered_ms = now_ms;
    probe_answer(node, from);
}

void on_heartbeat(struct node *node, uint32_t from, const struct wire_heartbeat *message,
                  struct span frame)
{
    struct input input = {.kind = INPUT_HEARTBEAT, .from = from, .heartbeat = *message};

    (void)frame;
    if (message->reply == HEARTBEAT_ANSWER)
        measure(node, from, message);
    else
        node->watch.peers[from].stamp_ms = message->stamp_ms;
    if (from < node->members->n) {
        node->watch.peers[from].duty = message->duty;
        node->watch.peers[from].rules = message->rules;
        peer_watch_probe(&node->watch, from, message->probe, clock_mono_ms());
    }
    if (message->epoch == core_set(node->core)->epoch && from < node->members->n)
        probe_received(node, from, message);
    if (from >= node->members->n)
        roster_guest_heard(node, from, message->epoch);
    act_input(node, &input);
    if (message->reply == HEARTBEAT_PRESENCE)
        answer_presence(node, from);
}
