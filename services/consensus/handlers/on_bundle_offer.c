/* bundle_offer: ids of bundles that wait and that the sender has. */
#include "services/consensus/node.h"

void on_bundle_offer(struct node *node, uint32_t from, const struct wire_bundle_offer *message,
                     struct span)
{
    payload_on_offer(&node->payloads, from, message->ids);
}
