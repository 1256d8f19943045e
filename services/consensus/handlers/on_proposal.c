/* proposal: a block, from its leader or from a validator that was asked for it. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

void on_proposal(struct node *node, uint32_t from, const struct wire_proposal *message,
                 struct span frame)
{
    struct hash id = hash_bytes(message->header);
    struct proposal proposal;

    if (block_pool_find(&node->pool, &id) != nullptr ||
        !verify_proposal(&node->verifier, from, message, &proposal))
        return;
    if (proposal.header.height <= node->driver.view.committed.height)
        return;
    struct pooled_block *block = block_pool_add(&node->pool, &id, &proposal.header, frame, from);
    if (block == nullptr)
        return;
    block->seen_us = clock_mono_us();
    struct input input = {.kind = INPUT_PROPOSAL, .from = from, .proposal = &proposal};
    driver_input(&node->driver, &input);
    if (!core_has_block(node->driver.core, &id))
        payload_forget(&node->payloads, &id); /* the core did not want it */
}
