/* pruned: a validator's floor, in answer to a request below it or as a notice. */
#include "services/consensus/node.h"

void on_pruned(struct node *node, uint32_t from, const struct wire_pruned *message, struct span)
{
    if (message->request == 0)
        peers_note_floor(&node->peers, from, message);
    else
        sync_on_pruned(&node->sync, from, message);
}
