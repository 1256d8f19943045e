/* block_request: a validator knows a block by certificate only. */
#include "services/consensus/node.h"

void on_block_request(struct node *node, uint32_t from, const struct wire_block_request *message,
                      struct span)
{
    serve_block(&node->server, from, &message->block);
}
