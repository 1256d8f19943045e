/* outline_request: a validator fetches committed blocks without their bundles. */
#include "services/consensus/node.h"

void on_outline_request(struct node *node, uint32_t from,
                        const struct wire_outline_request *message, struct span)
{
    const struct wire_range_request request = {message->request, message->from_height,
                                               message->max_blocks};

    serve_range(&node->server, from, &request, true);
}
