/* history_request: a validator fetches blocks below its floor. */
#include "services/consensus/node.h"

void on_history_request(struct node *node, uint32_t from,
                        const struct wire_history_request *message, struct span)
{
    history_server_request(&node->history_server, from, message);
}
