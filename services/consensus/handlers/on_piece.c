/* piece: a part of the state that we fetch. */
#include "services/consensus/node.h"

void on_piece(struct node *node, uint32_t from, const struct wire_piece *message, struct span)
{
    state_intake_on_piece(&node->state_intake, from, message);
}
