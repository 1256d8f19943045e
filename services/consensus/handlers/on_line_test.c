/* line_test: a validator measures how fast this one can deliver. */
#include "services/consensus/node.h"

void on_line_test(struct node *node, uint32_t from, const struct wire_line_test *message,
                  struct span)
{
    line_on_test(&node->peers, from, message);
}
