/* Bodies on request. Only the asker can tell whether one that was sent is still on its way, which
 * over a slow line takes seconds, or has come and found no room. */
#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

/* The node that takes a bundle from a client sends it to all at once. It may reach the asker up to
 * this many round trips later than us. */
#define SPREAD_ROUND_TRIPS 3u
#define SPREAD_MAX_MS 1000u

struct answer {
    uint32_t to;
    bool is_lost;
    uint64_t now_ms;
    struct span ids;                     /* not looked at yet */
    struct hash sent[BLOCK_BUNDLES_MAX]; /* left out, because they were sent before */
    uint32_t n_sent;
};

static bool is_spreading(const struct node *node, const struct answer *answer,
                         const struct mempool_item *item)
{
    uint64_t rtt_ms = node->watch.peers[answer->to].rtt_ms;
    uint64_t spread_ms =
        rtt_ms < SPREAD_MAX_MS / SPREAD_ROUND_TRIPS ? SPREAD_ROUND_TRIPS * rtt_ms : SPREAD_MAX_MS;

    return item->is_from_peer && answer->now_ms < item->received_ms + spread_ms;
}

/* A validator can call a body lost as often as it likes, so repeats are paid from its budget. */
static bool may_repeat(struct node *node, const struct answer *answer,
                       const struct mempool_item *item)
{
    if (!serve_budget_allows_block(&node->served, answer->to, answer->now_ms) ||
        !mempool_take_repeat(node->mempool, &item->id, answer->to))
        return false;
    serve_budget_charge(&node->served, answer->to,
                        &(struct serve_cost){.n_blocks = 1, .bytes = item->body->size},
                        answer->now_ms);
    return true;
}

static bool is_due(struct node *node, struct answer *answer, const struct mempool_item *item)
{
    if ((mempool_sent(node->mempool, &item->id) >> answer->to & 1) == 0)
        return !is_spreading(node, answer, item);
    if (answer->is_lost)
        return may_repeat(node, answer, item);
    answer->sent[answer->n_sent++] = item->id;
    return false;
}

/* As many bodies as fit one message. */
static struct wire_bundles gather(struct node *node, struct answer *answer)
{
    struct wire_bundles message = {.bundles = {.items = node->spans}};
    struct span *ids = &answer->ids;
    size_t bytes = 0;

    while (ids->size > 0 && bytes < BODIES_BYTES) {
        struct mempool_item item;
        struct hash id;
        memcpy(&id, ids->data, sizeof(id));
        *ids = span_of(ids->data + sizeof(id), ids->size - sizeof(id));
        if (!mempool_look(node->mempool, &id, &item) || !is_due(node, answer, &item))
            continue;
        bytes += item.body->size;
        mempool_note_sent(node->mempool, &id, UINT64_C(1) << answer->to);
        node->spans[message.bundles.n++] = body_span(item.body);
    }
    return message;
}

static bool send_bulk(struct node *node, uint32_t to, enum wire_id id, const void *message)
{
    return bus_send_bulk(node->bus, UINT64_C(1) << to, act_encode(node, id, message)) != 0;
}

void disseminate_answer(struct node *node, uint32_t to, struct span ids, bool is_lost)
{
    struct answer answer = {.to = to, .is_lost = is_lost, .now_ms = clock_mono_ms(), .ids = ids};

    while (answer.ids.size > 0 && bus_bulk_room(node->bus, to) >= BODIES_ROOM_MIN) {
        struct wire_bundles message = gather(node, &answer);
        if (message.bundles.n > 0 && !send_bulk(node, to, WIRE_bundles, &message))
            return;
    }
    struct wire_bundles_sent sent = {span_of(answer.sent, answer.n_sent * sizeof(struct hash))};
    if (answer.n_sent > 0)
        (void)send_bulk(node, to, WIRE_bundles_sent, &sent); /* asked again if it is lost */
}
