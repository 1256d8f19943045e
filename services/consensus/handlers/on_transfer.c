/* transfer: a peer's operator asks us, the leader, to transfer leadership. */
#include "services/consensus/node.h"

#include "common/platform/os/log.h"

void on_transfer(struct node *node, uint32_t from, const struct wire_transfer *message, struct span)
{
    struct input input = {.kind = INPUT_TRANSFER, .from = from};

    if (from >= node->roster.members->n) {
        peers_refuse(&node->peers, from, LABEL_stranger, "transfer asked for by no validator");
        return;
    }
    if (message->epoch != node->driver.view.term.epoch ||
        message->term != node->driver.view.term.term)
        return;
    LOG_INFO("transfer_asked", F_STR("by", roster_name_of(&node->roster, from)),
             F_STR("to", roster_name_of(&node->roster, (uint32_t)message->to)));
    input.transfer_to =
        message->to < node->roster.members->n ? (uint32_t)message->to : VALIDATOR_NONE;
    driver_input(&node->driver, &input);
}
