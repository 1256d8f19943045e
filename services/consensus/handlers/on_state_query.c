/* state_query: a validator looks for a certified state. */
#include "services/consensus/node.h"

void on_state_query(struct node *node, uint32_t from, const struct wire_state_query *message,
                    struct span)
{
    state_server_offer(&node->state_server, from, message->epoch);
}
