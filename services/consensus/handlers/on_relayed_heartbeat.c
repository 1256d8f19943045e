/* relayed_heartbeat: what a validator that this node does not hear has told the sender. */
#include "services/consensus/node.h"

void on_relayed_heartbeat(struct node *node, uint32_t from,
                          const struct wire_relayed_heartbeat *message, struct span)
{
    probe_take_relayed(&node->peers, from, message);
}
