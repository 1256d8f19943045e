/* services/anti-entropy/store/tables.h in memory, with small pages. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "tests/exchange/anchors.h"

constexpr unsigned PAGE_ROWS = 20;

/* The row gets a copy of its bytes. */
static void add(struct table_rows *rows, struct table_row row)
{
    uint8_t *copy = mem_new(row.bytes.size + 1, 1);
    struct table_row *grown = realloc(rows->at, (rows->n + 1) * sizeof(row));

    MUST(grown != nullptr);
    if (row.bytes.size > 0)
        memcpy(copy, row.bytes.data, row.bytes.size);
    row.bytes.data = copy;
    rows->at = grown;
    rows->at[rows->n++] = row;
}

void table_rows_release(struct table_rows *rows)
{
    for (uint32_t i = 0; i < rows->n; i++) {
        void *copy;
        memcpy(&copy, &rows->at[i].bytes.data, sizeof(copy));
        free(copy);
    }
    free(rows->at);
    *rows = (struct table_rows){.n = 0};
}

void tables_release(struct tables *tables)
{
    for (uint32_t i = 0; i < tables->n; i++) {
        for (unsigned layer = LAYER_LIVE; layer <= LAYER_BASE; layer++)
            buf_release(&tables->entries[i]->layers[layer].bytes);
        free(tables->entries[i]);
    }
    buf_release(&tables->manifest);
}

bool tables_are_good(const struct tables *tables)
{
    return tables != nullptr;
}

void tables_commit(struct tables *)
{
}

/* ---- entries ---- */

static uint32_t place_of(const struct tables *tables, struct span key)
{
    uint32_t at = 0;

    while (at < tables->n && entry_key_cmp(entry_key_span(&tables->entries[at]->key), key) < 0)
        at++;
    return at;
}

static struct stored_entry *entry_at(struct tables *tables, struct span key)
{
    const uint32_t at = place_of(tables, key);

    if (at < tables->n && span_eq(entry_key_span(&tables->entries[at]->key), key))
        return tables->entries[at];
    MUST(tables->n < ROWS_MAX);
    for (uint32_t i = tables->n++; i > at; i--)
        tables->entries[i] = tables->entries[i - 1];
    struct stored_entry *entry = tables->entries[at] = mem_new(1, sizeof(*entry));
    entry_key_set(&entry->key, key);
    entry->bucket = entry_bucket(key);
    for (unsigned layer = LAYER_LIVE; layer <= LAYER_BASE; layer++)
        buf_init(&entry->layers[layer].bytes, MIB);
    return entry;
}

static bool read_row(const struct stored_entry *entry, enum layer layer, struct table_row *ret_row)
{
    if (!entry->layers[layer].is_there)
        layer = LAYER_BASE;
    const struct version *version = &entry->layers[layer];
    *ret_row = (struct table_row){entry_key_span(&entry->key),
                                  buf_span(&version->bytes),
                                  version->leaf,
                                  layer,
                                  entry->bucket,
                                  0};
    return version->is_there;
}

static void write_row(struct stored_entry *entry, enum layer layer, const struct table_row *row)
{
    struct version *version = &entry->layers[layer];

    version->is_there = layer != LAYER_BASE || row->bytes.size > 0;
    version->leaf = row->leaf;
    buf_clear(&version->bytes);
    buf_append(&version->bytes, row->bytes.data, row->bytes.size);
}

struct table_rows tables_get(struct tables *tables, enum layer layer, const struct span *keys,
                             uint32_t n)
{
    struct table_rows rows = {.n = 0};
    struct table_row row;

    for (uint32_t i = 0; i < n; i++)
        if (read_row(entry_at(tables, keys[i]), layer, &row))
            add(&rows, row);
    return rows;
}

struct table_rows tables_scan(struct tables *tables, enum layer layer, struct span from,
                              struct span to)
{
    const uint32_t end = place_of(tables, to);
    struct table_rows rows = {.n = 0};
    struct table_row row;

    for (uint32_t i = place_of(tables, from); i < end && rows.n < PAGE_ROWS; i++)
        if (read_row(tables->entries[i], layer, &row))
            add(&rows, row);
    rows.has_more = rows.n == PAGE_ROWS;
    return rows;
}

struct table_rows tables_scan_prefixes(struct tables *tables, enum layer layer,
                                       const struct table_prefix *prefixes, uint32_t n)
{
    struct table_rows rows = {.n = 0};
    struct table_row row;

    for (uint32_t k = 0; k < n; k++) {
        for (uint32_t i = place_of(tables, prefixes[k].from);
             i < tables->n && rows.n < PAGE_ROWS &&
             span_begins_with(entry_key_span(&tables->entries[i]->key), prefixes[k].prefix);
             i++) {
            if (!read_row(tables->entries[i], layer, &row))
                continue;
            row.prefix = k;
            add(&rows, row);
        }
    }
    rows.has_more = rows.n == PAGE_ROWS;
    return rows;
}

struct table_rows tables_leaves(struct tables *tables, enum layer layer, const uint32_t *buckets,
                                uint32_t n)
{
    struct table_rows rows = {.n = 0};
    struct table_row row;

    for (uint32_t b = 0; b < n; b++) {
        for (uint32_t i = 0; i < tables->n; i++) {
            if (tables->entries[i]->bucket != buckets[b] ||
                !read_row(tables->entries[i], layer, &row) || row.bytes.size == 0)
                continue;
            row.number = row.key.size + row.bytes.size;
            add(&rows, row);
        }
    }
    return rows;
}

struct table_rows tables_buckets(struct tables *tables, const uint32_t *buckets, uint32_t n,
                                 struct span after)
{
    struct table_rows rows = {.n = 0};
    struct table_row row;

    for (uint32_t b = 0; b < n; b++)
        for (uint32_t i = 0; i < tables->n && rows.n < PAGE_ROWS; i++)
            if (tables->entries[i]->bucket == buckets[b] &&
                read_row(tables->entries[i], LAYER_BASE, &row) &&
                (b > 0 || entry_key_cmp(row.key, after) > 0))
                add(&rows, row);
    return rows;
}

uint64_t tables_count_live(struct tables *tables)
{
    uint64_t n = 0;

    for (uint32_t i = 0; i < tables->n; i++)
        n += tables->entries[i]->layers[LAYER_LIVE].is_there;
    return n;
}

void tables_put(struct tables *tables, enum layer layer, const struct table_row *rows, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++)
        write_row(entry_at(tables, rows[i].key), layer, &rows[i]);
}

static void clear(struct tables *tables, enum layer layer)
{
    for (uint32_t i = 0; i < tables->n; i++)
        tables->entries[i]->layers[layer].is_there = false;
}

void tables_hide_live(struct tables *tables)
{
    clear(tables, LAYER_LIVE);
}

/* tables_hide_live has left no hidden row. */
bool tables_clear_page(struct tables *tables, enum layer layer, struct entry_key *)
{
    if (layer == LAYER_DRAFT)
        clear(tables, layer);
    return false;
}

void tables_blank(struct tables *tables, uint32_t bucket)
{
    for (uint32_t i = 0; i < tables->n; i++)
        if (tables->entries[i]->bucket == bucket)
            write_row(tables->entries[i], LAYER_DRAFT, &(struct table_row){.bucket = bucket});
}

void tables_adopt(struct tables *tables, uint64_t, struct span manifest)
{
    struct table_row row;

    buf_clear(&tables->manifest);
    buf_append(&tables->manifest, manifest.data, manifest.size);
    for (uint32_t i = 0; i < tables->n; i++)
        if (read_row(tables->entries[i], LAYER_DRAFT, &row) && row.number == LAYER_DRAFT)
            write_row(tables->entries[i], LAYER_BASE, &row);
    clear(tables, LAYER_DRAFT);
    clear(tables, LAYER_LIVE);
}

/* tables_adopt has moved them all. */
bool tables_adopt_page(struct tables *tables, struct entry_key *after)
{
    (void)tables, (void)after;
    return false;
}

struct table_rows tables_manifest(struct tables *tables)
{
    struct table_rows rows = {.n = 0};

    if (tables->manifest.size > 0)
        add(&rows, (struct table_row){.bytes = buf_span(&tables->manifest)});
    return rows;
}

/* ---- feeds ---- */

struct table_rows tables_records(struct tables *tables, const struct hash *feed, uint64_t after,
                                 uint64_t last)
{
    const struct shelf_feed *kept = shelf_find(&tables->node->shelf, feed);
    struct table_rows rows = {.n = 0};
    struct table_row row = {.number = kept != nullptr ? kept->floor.tree.n : last};
    size_t cursor = 0;

    while (kept != nullptr && row.number++ < last && rows.n < PAGE_ROWS &&
           feed_records_next(span_of(kept->records, kept->n_bytes), &cursor, &row.bytes)) {
        if (row.number <= after)
            continue;
        row.leaf = merkle_leaf(row.bytes);
        add(&rows, row);
    }
    return rows;
}

struct table_rows tables_head(struct tables *tables, const struct hash *feed, uint64_t size)
{
    const struct shelf_feed *kept = shelf_find(&tables->node->shelf, feed);
    struct table_rows rows = {.n = 0};

    for (uint32_t i = kept != nullptr ? kept->n_heads : 0; i > 0 && rows.n == 0; i--) {
        const struct shelf_head *head = &kept->heads[i - 1];
        if (head->size <= size)
            add(&rows, (struct table_row){.bytes = span_of(head->bytes, head->n_bytes)});
    }
    return rows;
}

void tables_mark(struct tables *tables, const struct anchored *feed, uint64_t)
{
    struct feed *served = feeds_find(&tables->node->exchange->feeds, &feed->id);

    if (tables->prunes && served != nullptr && served->anchored.tree.n > served->floor.tree.n &&
        served->anchored.tree.n <= served->durable.size)
        served->floor = served->anchored;
}

/* ---- what only people read is not kept ---- */

void tables_put_fork(struct tables *tables, const struct hash *feed, struct span ours,
                     struct span theirs, uint64_t now_ms)
{
    (void)tables, (void)feed, (void)ours, (void)theirs, (void)now_ms;
}

struct table_rows tables_put_conflicts(struct tables *tables, const struct table_row *rows,
                                       uint32_t n)
{
    (void)tables, (void)rows, (void)n;
    return (struct table_rows){.n = 0};
}

struct table_rows tables_end_conflicts(struct tables *tables, const uint64_t *branches, uint32_t n)
{
    (void)tables, (void)branches, (void)n;
    return (struct table_rows){.n = 0};
}
