/* rank_query: a validator that just started asks which of its signatures we hold. */
#include "services/consensus/node.h"

void on_rank_query(struct node *node, uint32_t from, const struct wire_rank_query *message,
                   struct span)
{
    struct input input = {.kind = INPUT_RANK_QUERY, .from = from, .nonce = message->nonce};

    driver_input(&node->driver, &input);
}
