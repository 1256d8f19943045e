/* line_report: how well a peer's lines serve it. */
#include "services/consensus/node.h"

void on_line_report(struct node *node, uint32_t from, const struct wire_line_report *message,
                    struct span)
{
    lines_take_report(&node->status, from, message);
}
