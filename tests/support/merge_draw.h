/*
 * merge_draw - records of feeds for tests of the merge: written out, or drawn at random.
 *
 * Drawn records crowd onto a few ids and stamps, so that most of them compete. Nodes n0 to n3 are
 * the validators. Key 2 is the successor of key 1, and key 0 stands for no key.
 */
#ifndef APM2_SUPPORT_MERGE_DRAW_H
#define APM2_SUPPORT_MERGE_DRAW_H

#include <sodium.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/entry.h"
#include "common/pure/observe/report.h"
#include "tests/sim/world/rng.h"

#define DRAW_ITEMS_MAX 4u
#define DRAW_BEGIN_MS 1000000u
#define DRAW_STEP_MS 2000u

static const char *const draw_nodes[] = {"n0", "n1", "n2", "n3", "stranger"};
static const char *const draw_spaces[] = {"kernel", "other"};
static const char *const draw_ids[] = {"a", "ab"};
static const char *const draw_kinds[] = {"State", "set:s", "counter:c", "once:o"};

struct drawn_item {
    enum report_op op;
    const char *id, *kind;
    uint64_t number; /* the value; a removal has none if it is 0 */
    bool has_file;
};

struct drawn {
    bool is_record; /* a node's own, of the first item */
    uint32_t space, node, key;
    uint64_t writer, stamp, place, carried;
    const char *instance;
    uint32_t n;
    struct drawn_item items[DRAW_ITEMS_MAX];
};

struct encoded {
    struct wire_feed_record record;
    struct hash id;
    struct span report;
    uint8_t report_bytes[512], payload[1024];
};

static inline struct span text(const char *string)
{
    return span_of(string, string != nullptr ? strlen(string) : 0);
}

static inline struct key key_numbered(uint32_t number)
{
    return (struct key){{(uint8_t)number}};
}

static inline struct span value_of(const struct drawn_item *item, uint8_t out[16])
{
    struct writer writer = writer_of(out, 16);

    if (item->op != REPORT_REMOVE || item->number != 0)
        writer_u64(&writer, item->number);
    return span_of(out, writer.size);
}

static inline void encode_drawn(const struct drawn *drawn, struct encoded *out)
{
    uint8_t bytes[DRAW_ITEMS_MAX][96], value[16], leaf[256];
    struct span items[DRAW_ITEMS_MAX];

    out->record =
        (struct wire_feed_record){.space = text(draw_spaces[drawn->space]),
                                  .author = text(draw_nodes[drawn->node]),
                                  .hlc = drawn->is_record ? drawn->stamp : drawn->carried};
    if (drawn->is_record) {
        out->record.key = text(drawn->items[0].id);
        out->record.kind = text(drawn->items[0].kind);
        out->record.place = drawn->place;
        out->record.payload = value_of(&drawn->items[0], out->payload);
        out->id = merkle_leaf(
            span_of(leaf, wire_encode(WIRE_feed_record, &out->record, leaf, sizeof(leaf))));
        return;
    }
    for (uint32_t i = 0; i < drawn->n; i++) {
        const struct drawn_item *item = &drawn->items[i];
        const struct wire_reported reported = {
            item->op, text(item->kind), text(item->id), value_of(item, value),
            span_of("files", item->has_file ? 4 + item->number % 2 : 0)};
        items[i] = span_of(bytes[i], wire_encode(WIRE_reported, &reported, bytes[i], 96));
    }
    const struct wire_signed_report report = {.space = out->record.space,
                                              .actor = key_numbered(drawn->key),
                                              .instance = text(drawn->instance),
                                              .writer = drawn->writer,
                                              .stamp = drawn->stamp,
                                              .items = {.n = drawn->n, .items = items}};
    out->report =
        span_of(out->report_bytes, wire_encode(WIRE_signed_report, &report, out->report_bytes,
                                               sizeof(out->report_bytes)));
    out->id = report_id(out->report);
    out->record.kind = text(FEED_KIND_REPORT);
    out->record.payload =
        span_of(out->payload,
                wire_encode(WIRE_carried_report,
                            &(struct wire_carried_report){text("sixteen bytes..."), out->report},
                            out->payload, sizeof(out->payload)));
}

static inline struct drawn_item draw_item(struct rng *rng, const struct drawn *drawn,
                                          uint32_t favourite)
{
    const uint32_t kind = rng_chance(rng, 700) ? favourite : rng_below(rng, 4);
    struct drawn_item item = {.op = REPORT_PUT, .kind = draw_kinds[kind]};

    item.id = draw_ids[rng_chance(rng, 200)];
    item.number = rng_between(rng, 1, kind == 2 ? 9 : 3);
    if (drawn->is_record)
        return item;
    if (drawn->key != 0 && rng_chance(rng, 130)) {
        item.op = REPORT_REMOVE;
        item.kind = rng_chance(rng, 300) ? nullptr : item.kind;
        item.number = item.kind == draw_kinds[1] && rng_chance(rng, 600) ? item.number : 0;
    } else if (kind == 2) {
        item.op = rng_chance(rng, 500) ? REPORT_ADD : REPORT_PUT;
        item.number = rng_chance(rng, 30) ? INT64_MAX - item.number : item.number;
    } else {
        item.has_file = rng_chance(rng, 200);
    }
    return item;
}

/* Stamped within 12 steps of `from_ms`, with only what the rules 4 know. */
static inline struct drawn draw_record(struct rng *rng, uint64_t from_ms, uint32_t favourite)
{
    struct drawn drawn = {.is_record = rng_chance(rng, 150)};

    drawn.space = rng_chance(rng, 80);
    drawn.node = rng_below(rng, 4);
    drawn.key = drawn.is_record || rng_chance(rng, 80) ? 0 : (uint32_t)rng_between(rng, 1, 3);
    drawn.writer = drawn.key != 0 ? rng_between(rng, 1, 4) : 7 + 2 * drawn.node;
    drawn.instance = drawn.key != 0 && rng_chance(rng, 200) ? "second" : nullptr;
    drawn.stamp = feed_hlc(from_ms + (uint64_t)DRAW_STEP_MS * rng_below(rng, 12), 0);
    drawn.stamp += rng_below(rng, 3);
    drawn.carried = drawn.stamp + feed_hlc((uint64_t)DRAW_STEP_MS * rng_below(rng, 3), 0);
    drawn.place = drawn.is_record && rng_chance(rng, 400) ? drawn.carried : 0;
    drawn.n = drawn.is_record ? 1 : (uint32_t)rng_between(rng, 1, DRAW_ITEMS_MAX);
    for (uint32_t i = 0; i < drawn.n; i++)
        drawn.items[i] = draw_item(rng, &drawn, favourite);
    return drawn;
}

#endif
