#include "tests/exchange/shelf.h"

#include <stdlib.h>

#include "common/pure/base/must.h"

void shelf_release(struct shelf *shelf)
{
    for (uint32_t i = 0; i < shelf->n; i++) {
        free(shelf->feeds[i].heads);
        free(shelf->feeds[i].records);
    }
    shelf->n = 0;
}

struct shelf_feed *shelf_find(struct shelf *shelf, const struct hash *feed)
{
    for (uint32_t i = 0; i < shelf->n; i++)
        if (hash_eq(&shelf->feeds[i].id, feed))
            return &shelf->feeds[i];
    return nullptr;
}

struct shelf_feed *shelf_add(struct shelf *shelf, const struct hash *feed,
                             const struct feed_name *name)
{
    struct shelf_feed *found = shelf_find(shelf, feed);

    if (found != nullptr)
        return found;
    MUST(shelf->n < SHELF_FEEDS_MAX);
    found = &shelf->feeds[shelf->n++];
    *found = (struct shelf_feed){.id = *feed, .incarnation = name->incarnation};
    memcpy(found->space, name->space.data, name->space.size);
    memcpy(found->author, name->author.data, name->author.size);
    feed_edge_init(&found->edge);
    return found;
}

static void *grown(void *old, size_t size)
{
    void *grown = realloc(old, size + 1);

    MUST(grown != nullptr);
    return grown;
}

void shelf_put(struct shelf_feed *feed, const struct feed_edge *edge, struct span records,
               struct span head)
{
    feed->records = grown(feed->records, feed->n_bytes + records.size);
    memcpy(feed->records + feed->n_bytes, records.data, records.size);
    feed->n_bytes += records.size;
    feed->heads = grown(feed->heads, (feed->n_heads + 1) * sizeof(feed->heads[0]));
    struct shelf_head *kept = &feed->heads[feed->n_heads++];
    kept->size = edge->tree.n;
    kept->end = feed->n_bytes;
    kept->n_bytes = head.size;
    memcpy(kept->bytes, head.data, head.size);
    feed->edge = *edge;
}

void shelf_end_at(struct shelf_feed *feed, const struct feed_edge *edge, struct span head)
{
    size_t cursor = 0;
    struct span record;

    for (uint64_t n = feed->floor.tree.n; n < edge->tree.n; n++)
        MUST(feed_records_next(span_of(feed->records, feed->n_bytes), &cursor, &record));
    while (feed->n_heads > 0 && feed->heads[feed->n_heads - 1].end >= cursor)
        feed->n_heads--;
    feed->n_bytes = cursor;
    feed->edge = *edge;
    if (head.size > 0)
        shelf_put(feed, edge, span_of("", 0), head);
}

void shelf_go_back(struct shelf_feed *feed, uint32_t n_heads)
{
    size_t cursor = 0;
    struct span bytes;

    if (feed->n_heads <= n_heads)
        return;
    feed->n_heads -= n_heads;
    feed->n_bytes = feed->heads[feed->n_heads - 1].end;
    feed_edge_init(&feed->edge);
    while (feed_records_next(span_of(feed->records, feed->n_bytes), &cursor, &bytes)) {
        struct wire_feed_record record;
        struct hash leaf = merkle_leaf(bytes);
        MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK);
        merkle_frontier_append(&feed->edge.tree, &leaf);
        feed->edge.hlc_max = record.hlc;
    }
}

bool shelf_read(const struct shelf_feed *feed, uint64_t from_seq, uint32_t n_heads,
                struct shelf_chunk *ret_chunk)
{
    uint32_t first = 0;

    while (first < feed->n_heads && feed->heads[first].size < from_seq)
        first++;
    if (first == feed->n_heads || from_seq <= feed->floor.tree.n)
        return false;
    uint32_t last = first + n_heads < feed->n_heads ? first + n_heads : feed->n_heads - 1;
    size_t start = first > 0 ? feed->heads[first - 1].end : 0;
    uint64_t seq = first > 0 ? feed->heads[first - 1].size + 1 : feed->floor.tree.n + 1;
    struct span all = span_of(feed->records + start, feed->heads[last].end - start);
    struct span record;
    size_t cursor = 0;

    for (; seq < from_seq; seq++)
        MUST(feed_records_next(all, &cursor, &record));
    ret_chunk->records = span_of(all.data + cursor, all.size - cursor);
    ret_chunk->to_seq = feed->heads[last].size;
    ret_chunk->head = span_of(feed->heads[last].bytes, feed->heads[last].n_bytes);
    return true;
}
