/* bundles_sent: bodies that we asked for went ahead of this message, over the same connection. */
#include "services/consensus/node.h"

void on_bundles_sent(struct node *node, uint32_t from, const struct wire_bundles_sent *message,
                     struct span)
{
    payload_on_sent(&node->payloads, from, message->ids);
}
