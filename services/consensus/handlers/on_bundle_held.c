/* bundle_held: a validator has just got a large bundle. */
#include "services/consensus/node.h"

void on_bundle_held(struct node *node, uint32_t from, const struct wire_bundle_held *message,
                    struct span)
{
    holders_note(&node->peers.holders, from, &message->id);
    mempool_note_holder(node->mempool, &message->id, from);
}
