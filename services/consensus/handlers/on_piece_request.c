/* piece_request: a validator fetches a state. */
#include "services/consensus/node.h"

void on_piece_request(struct node *node, uint32_t from, const struct wire_piece_request *message,
                      struct span)
{
    state_server_request(&node->state_server, from, message);
}
