/* position_answer: how far another validator knows the chain to be (READ 2). */
#include "services/consensus/node.h"

void on_position_answer(struct node *node, uint32_t from,
                        const struct wire_position_answer *message, struct span)
{
    struct qc qc;
    struct input input = {.kind = INPUT_QC, .from = from, .qc = &qc};

    roll_calls_hear(&node->clients.roll_calls, from, message);
    if (message->round != node->reads.rounds.asking.number ||
        message->epoch != node->driver.view.term.epoch)
        return;
    if (rank_cmp(message->high, node->driver.view.high_qc) > 0) {
        if (!verify_qc(&node->verifier, from, message->high_qc, &qc))
            return;
        driver_input(&node->driver, &input);
    }
    /* A validator that names a higher certificate than it has sent has not answered. */
    if (rank_cmp(message->high, node->driver.view.high_qc) <= 0)
        reads_heard(&node->reads, from, message->round);
}
