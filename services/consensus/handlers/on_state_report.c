/* state_report: a validator's signatures of its newest saved states. */
#include "services/consensus/node.h"

void on_state_report(struct node *node, uint32_t from, const struct wire_state_report *message,
                     struct span)
{
    certify_hear(&node->states, from, message);
}
