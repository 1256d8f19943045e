/* What must hold, judged from outside. */
#include "tests/exchange/world.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/exchange/record_merge.h"
#include "common/platform/observe/values_digest.h"
#include "common/pure/base/must.h"

/* An answer that was lost is missed when its request expires. */
constexpr unsigned MISSED_AFTER_MS = 6000;

bool check_is_fork(const struct world *world, const struct feed *feed)
{
    for (uint32_t i = 0; i < world->n; i++)
        if (strcmp(world->nodes[i].name, feed->author) == 0)
            return (world->nodes[i].lies & (1u << LIE_FORKS)) != 0 &&
                   strcmp(feed->space, "forked") == 0;
    return false;
}

/* Nobody honest is accused, but of silence while it was silent. */
void check_accusation(struct world *world, const struct node *by, uint32_t whom,
                      enum strike_reason reason)
{
    bool is_silence = reason == STRIKE_WITHHELD || reason == STRIKE_SLOW;
    uint64_t excused_ms = world->trouble_ms[by->index][whom] + MISSED_AFTER_MS;

    if (world->is_tracing)
        (void)fprintf(stderr, "%8llu %s accuses %s: %s\n", (unsigned long long)world->now_ms,
                      by->name, world->nodes[whom].name, strike_text(reason));
    if (by->lies != 0 || world->nodes[whom].lies != 0 ||
        (is_silence && world->now_ms <= excused_ms))
        return;
    world_fail(world, "%s accuses %s, which is honest: %s", by->name, world->nodes[whom].name,
               strike_text(reason));
}

/* ---- equal state ---- */

static void add_record(struct record_merge *merge, struct span bytes)
{
    struct wire_feed_record record;

    MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK);
    (void)record_merge_add(merge, &record, bytes, false);
}

/* Of all that is durable at the node, without feeds of which their author signed two. */
static struct hash digest_of(const struct node *node)
{
    struct record_merge *merge = record_merge_new();

    for (uint32_t i = 0; i < node->shelf.n; i++) {
        const struct shelf_feed *feed = &node->shelf.feeds[i];
        size_t cursor = 0;
        struct span bytes;
        if (strcmp(feed->space, "forked") == 0)
            continue;
        while (feed_records_next(span_of(feed->records, feed->n_bytes), &cursor, &bytes))
            add_record(merge, bytes);
    }
    json_t *values = record_merge_values(merge);
    const struct hash digest = values_digest(values);
    json_decref(values);
    record_merge_destroy(&merge);
    return digest;
}

void check_print_feeds(const struct world *world)
{
    for (uint32_t i = 0; i < world->n; i++)
        for (uint32_t k = 0; k < world->nodes[i].shelf.n; k++) {
            const struct shelf_feed *feed = &world->nodes[i].shelf.feeds[k];
            (void)fprintf(stderr, "%s has %llu of %s/%s, fork at %llu\n", world->nodes[i].name,
                          (unsigned long long)feed->edge.tree.n, feed->author, feed->space,
                          (unsigned long long)feed->fork_at);
        }
}

bool check_is_equal(struct world *world)
{
    struct hash first = {{0}};
    bool is_first = true;

    for (uint32_t i = 0; i < world->n; i++) {
        if (world->nodes[i].lies != 0)
            continue;
        struct hash digest = digest_of(&world->nodes[i]);
        if (!is_first && !hash_eq(&digest, &first))
            return false;
        first = digest;
        is_first = false;
    }
    return true;
}
