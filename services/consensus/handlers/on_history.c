/* history: a part of the old blocks that we fetch. */
#include "services/consensus/node.h"

void on_history(struct node *node, uint32_t from, const struct wire_history *message, struct span)
{
    refill_hear(&node->pruner, from, message);
}
