/* wall_clock: what a validator's wall clock says while that validator distrusts it. */
#include "services/consensus/node.h"

void on_wall_clock(struct node *node, uint32_t from, const struct wire_wall_clock *message,
                   struct span)
{
    node->peers.watch.peers[from].wall_clock = *message;
}
