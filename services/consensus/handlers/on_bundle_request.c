/* bundle_request: a validator lacks bodies that a block lists or that were offered to it. */
#include "services/consensus/node.h"

void on_bundle_request(struct node *node, uint32_t from, const struct wire_bundle_request *message,
                       struct span)
{
    outbox_answer(&node->outbox, from, message->ids, false);
}
