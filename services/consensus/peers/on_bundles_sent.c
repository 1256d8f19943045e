/* bundles_sent: bodies that we asked for went ahead of this message, over the same connection. */
#include "services/consensus/node.h"

void on_bundles_sent(struct node *node, uint32_t from, const struct wire_bundles_sent *message,
                     struct span frame)
{
    struct hash ids[BLOCK_BUNDLES_MAX];
    uint32_t n = 0;

    (void)frame;
    for (size_t at = 0; at < message->ids.size; at += sizeof(struct hash)) {
        memcpy(&ids[n], message->ids.data + at, sizeof(struct hash));
        n += payload_lacks(node, &ids[n]);
    }
    struct wire_bundles_lost lost = {span_of(ids, n * sizeof(struct hash))};
    if (n > 0)
        (void)bus_send(node->bus, from, act_encode(node, WIRE_bundles_lost, &lost));
}
