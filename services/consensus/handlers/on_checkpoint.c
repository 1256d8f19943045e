/* checkpoint: a validator executed up to here and says with what result. */
#include "services/consensus/node.h"

void on_checkpoint(struct node *node, uint32_t from, const struct wire_checkpoint *message,
                   struct span)
{
    struct input input = {.kind = INPUT_CHECKPOINT, .from = from, .checkpoint = *message};

    if (message->voter != from) {
        peers_refuse(&node->peers, from, LABEL_stranger, "checkpoint of another validator");
        return;
    }
    peers_checked(&node->peers, from);
    /* It names no epoch, so its sender may have another key by now: that is no evidence. */
    if (checkpoint_verify(core_set(node->driver.core), message) == CERT_OK)
        driver_input(&node->driver, &input);
    else
        peers_refuse(&node->peers, from, LABEL_bad_signature, "checkpoint");
}
