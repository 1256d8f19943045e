/* state_offer: the epochs and the certified state that we asked for. */
#include "services/consensus/node.h"

void on_state_offer(struct node *node, uint32_t from, const struct wire_state_offer *message,
                    struct span)
{
    state_intake_on_offer(&node->state_intake, from, message);
}
