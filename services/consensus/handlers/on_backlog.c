/* backlog: how many bytes this node lacks, as a peer estimates them. */
#include "services/consensus/node.h"

void on_backlog(struct node *node, uint32_t from, const struct wire_backlog *message, struct span)
{
    lines_take_backlog(&node->status, from, message);
}
