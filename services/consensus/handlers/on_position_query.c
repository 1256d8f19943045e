/* position_query: a validator wants to answer a read and asks how far the chain is (READ 1). */
#include "services/consensus/node.h"

void on_position_query(struct node *node, uint32_t from, const struct wire_position_query *message,
                       struct span)
{
    const struct qc *high = core_high_qc(node->driver.core);
    uint8_t bytes[QC_BYTES_MAX];
    struct wire_position_answer answer = {
        .round = message->round, .epoch = node->driver.view.term.epoch, .high = high->rank};

    if (!reads_may_vouch(&node->reads) || message->epoch != node->driver.view.term.epoch)
        return;
    if (message->round >= ROLL_CALL_FIRST_ROUND && status_duty(&node->status) != DUTY_WORKS)
        return;
    if (rank_cmp(high->rank, message->high) > 0)
        answer.high_qc = span_of(bytes, qc_encode(high, bytes, sizeof(bytes)));
    (void)bus_send(node->peers.bus, from,
                   peers_encode(&node->peers, WIRE_position_answer, &answer));
}
