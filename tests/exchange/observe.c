/* What nodes observe: their own feeds, signed, and the double feeds of those who lie so. */
#include "tests/exchange/world.h"

#include <stdio.h>

#include "tests/support/feed_sign.h"

/* The record carries the report, unless that is empty. */
static size_t put_record(struct world *world, struct feed *feed, struct span carried, uint8_t *out,
                         size_t max)
{
    static const char *const kinds[] = {"Note", "set:tags", "once:name", "counter:hits"};
    const struct feed_name name = feed_name_of(feed);
    uint64_t hlc = feed_hlc(world->epoch_ms + world->now_ms + 1, 0);
    char payload[32], key[8];

    (void)snprintf(payload, sizeof(payload), "%u", rng_below(&world->rng, 1000000));
    (void)snprintf(key, sizeof(key), "k%u", rng_below(&world->rng, 20));
    struct wire_feed_record record = {
        .space = name.space,
        .author = name.author,
        .incarnation = name.incarnation,
        .seq = feed->edge.tree.n + 1,
        .hlc = hlc > feed->edge.hlc_max ? hlc : feed->edge.hlc_max + 1,
        .kind = world_text(kinds[rng_below(&world->rng, N_ELEMENTS(kinds))]),
        .key = world_text(key),
        .payload = world_text(payload),
    };
    if (carried.size > 0) {
        record.kind = world_text(FEED_KIND_REPORT);
        record.key.size = 0;
        record.payload = carried;
    }
    size_t size = wire_encode(WIRE_feed_record, &record, out, max);
    struct hash leaf = merkle_leaf(span_of(out, size));
    merkle_frontier_append(&feed->edge.tree, &leaf);
    feed->edge.hlc_max = record.hlc;
    return size;
}

static size_t sign_head(const struct world *world, const struct node *node, const struct feed *feed,
                        uint8_t out[FEED_HEAD_BYTES_MAX])
{
    struct feed_name name = feed_name_of(feed);
    const struct wire_feed_head head = {
        .space = name.space,
        .author = name.author,
        .incarnation = name.incarnation,
        .size = feed->edge.tree.n,
        .root = merkle_frontier_root(&feed->edge.tree),
        .hlc_max = feed->edge.hlc_max,
        .key_epoch = 1,
    };

    return feed_sign(&head, &world->chain, node->secret, out);
}

static bool write_own(struct world *world, struct node *node, const char *space,
                      struct span carried)
{
    struct feed *feed = feeds_own(&node->exchange->feeds, world_text(space));
    const struct feed_name name = {world_text(space), world_text(node->name), world->now_ms};
    uint32_t n = carried.size > 0 ? 1 : 1 + rng_below(&world->rng, 12);
    uint8_t records[12 * 256], head[FEED_HEAD_BYTES_MAX];
    size_t size = 0;

    if (!exchange_may_write(node->exchange))
        return false;
    if (feed == nullptr)
        feed = feeds_add(&node->exchange->feeds, &name);
    if (feed->moving != nullptr)
        return false;
    feed->is_own = true;
    feed->moving = (void *)feed;
    for (uint32_t i = 0; i < n; i++)
        size += put_record(world, feed, carried, records + size, sizeof(records) - size);
    size_t head_size = sign_head(world, node, feed, head);
    node_write(world, node, feed, span_of(records, size), span_of(head, head_size));
    return true;
}

void node_observe(struct world *world, struct node *node)
{
    const char *space = rng_chance(&world->rng, 700) ? "kernel" : "billing";

    (void)write_own(world, node, space, span_of(nullptr, 0));
}

bool node_carry(struct world *world, struct node *node, struct span report)
{
    const struct wire_carried_report carried = {.report = report};
    uint8_t bytes[512];

    return write_own(
        world, node, "kernel",
        span_of(bytes, wire_encode(WIRE_carried_report, &carried, bytes, sizeof(bytes))));
}

/* ---- two histories ---- */

/* The same first records, then others: whoever has one refuses the other. */
void node_fork(struct world *world, const struct node *liar)
{
    const struct feed_name name = {world_text("forked"), world_text(liar->name), 1};
    struct feed common = {.id = feed_id(&name), .space = "forked", .incarnation = 1};
    uint8_t records[24 * 256], head[FEED_HEAD_BYTES_MAX];
    size_t start = 0;

    memcpy(common.author, liar->name, sizeof(liar->name));
    feed_edge_init(&common.edge);
    for (uint32_t n = rng_below(&world->rng, 4); n > 0; n--)
        start += put_record(world, &common, span_of(nullptr, 0), records + start, 256);
    for (uint32_t i = 0; i < world->n; i++) {
        struct feed history = common;
        size_t size = start;
        for (uint32_t n = 1 + rng_below(&world->rng, 6); n > 0; n--)
            size += put_record(world, &history, span_of(nullptr, 0), records + size, 256);
        size_t head_size = sign_head(world, liar, &history, head);
        if (world->nodes[i].lies == 0 && rng_chance(&world->rng, 700))
            shelf_put(shelf_add(&world->nodes[i].shelf, &history.id, &name), &history.edge,
                      span_of(records, size), span_of(head, head_size));
    }
}
