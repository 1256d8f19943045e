/* heartbeat: the leader's pulse, a validator's sign of life, or the answer to ours. */
#include "services/consensus/node.h"

void on_heartbeat(struct node *node, uint32_t from, const struct wire_heartbeat *message,
                  struct span)
{
    struct input input = {.kind = INPUT_HEARTBEAT, .from = from, .heartbeat = *message};

    probe_received(&node->peers, from, message);
    lines_tell_backlog(&node->status, from, message);
    if (from >= node->roster.members->n)
        epoch_roster_guest_heard(&node->epochs, from, message->epoch);
    else
        input.rtt_ms = (uint32_t)node->peers.watch.peers[from].rtt_ms;
    driver_input(&node->driver, &input);
    if (heartbeat_is(message, HEARTBEAT_PRESENCE)) /* the core answers the leader */
        probe_answer(&node->peers, from, status_duty(&node->status));
}
