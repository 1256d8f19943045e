/* bundle_offer: ids of bundles that wait and that the sender has. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

void on_bundle_offer(struct node *node, uint32_t from, const struct wire_bundle_offer *message,
                     struct span frame)
{
    struct hash wanted[BLOCK_BUNDLES_MAX];
    const struct offerer offerer = {from, node->members->n};
    uint64_t now_ms = clock_mono_ms();
    uint32_t n = 0;

    (void)frame;
    for (size_t at = 0; at < message->ids.size; at += sizeof(struct hash)) {
        struct hash id;
        memcpy(&id, message->ids.data + at, sizeof(id));
        mempool_note_holder(node->mempool, &id, from);
        if (payload_lacks(node, &id) && body_requests_take(&node->requests, &id, &offerer, now_ms))
            wanted[n++] = id;
    }
    verify_pool_hurry(node->verify_pool, message->ids, &node->members->cards[from].key);
    if (n > 0)
        payload_ask(node, from, wanted, n);
}
