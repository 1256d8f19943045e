/* bundles_lost: a validator has read all that we sent it, and still lacks these bodies. */
#include "services/consensus/node.h"

void on_bundles_lost(struct node *node, uint32_t from, const struct wire_bundles_lost *message,
                     struct span)
{
    outbox_answer(&node->outbox, from, message->ids, true);
}
