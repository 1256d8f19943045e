/* line_filler: the padding that a line test has asked for. */
#include "services/consensus/node.h"

void on_line_filler(struct node *node, uint32_t from, const struct wire_line_filler *message,
                    struct span)
{
    line_on_filler(&node->peers, from, message);
}
