/* bundles: bodies, disseminated by the node they arrived at or sent on request. */
#include "services/consensus/node.h"

void on_bundles(struct node *node, uint32_t from, const struct wire_bundles *message, struct span)
{
    passed_on_arrived(&node->payloads, from, &message->bundles);
}
