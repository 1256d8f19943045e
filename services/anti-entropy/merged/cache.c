#include "services/anti-entropy/merged/cache.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define CHAINS 16384u
#define CACHED_BYTES_MAX (2u * MIB)
#define BATCH_ROWS 1024u

struct cache_cell {
    struct cache_cell *next, *next_dirty, *next_expected;
    bool is_dirty, is_told, is_in_layer;
    uint8_t *bytes;
    size_t size; /* 0: there is no such entry */
    size_t key_size;
    uint8_t key[];
};

void buf_wire(struct buf *buf, enum wire_id id, const void *message)
{
    const size_t max = wire_encoded_max(id, message);
    uint8_t *out = buf_reserve(buf, max);

    MUST(out != NULL);
    const size_t size = wire_encode(id, message, out, max);
    MUST(size > 0);
    buf_grow(buf, size);
}

static struct span key_of(const struct cache_cell *cell)
{
    return span_of(cell->key, cell->key_size);
}

/* A new cell waits to be read. */
static struct cache_cell *find_in_chain(struct cache *cache, struct span key)
{
    uint64_t hash = 0;

    if (cache->chains == NULL) {
        cache->chains = mem_new(CHAINS, sizeof(struct cache_cell *));
        randombytes_buf(cache->seed, sizeof(cache->seed));
        buf_init(&cache->replaced, SIZE_MAX / 8);
    }
    (void)crypto_shorthash((uint8_t *)&hash, key.data, key.size, cache->seed);
    struct cache_cell **chain = &cache->chains[hash % CHAINS];
    for (struct cache_cell *cell = *chain; cell != NULL; cell = cell->next)
        if (span_eq(key_of(cell), key))
            return cell;
    struct cache_cell *cell = mem_new(1, sizeof(*cell) + key.size);
    *cell =
        (struct cache_cell){.next = *chain, .next_expected = cache->expected, .key_size = key.size};
    memcpy(cell->key, key.data, key.size);
    cache->n_bytes += sizeof(*cell) + key.size;
    return *chain = cache->expected = cell;
}

/* A merge reads an entry, and then writes it. */
static struct cache_cell *find(struct cache *cache, struct span key)
{
    if (cache->last_found == NULL || !span_eq(key_of(cache->last_found), key))
        cache->last_found = find_in_chain(cache, key);
    return cache->last_found;
}

static bool is_intact(struct cache *cache, const struct table_row *row)
{
    const struct hash leaf = entry_leaf(row->key, row->bytes);

    if (hash_eq(&leaf, &row->leaf))
        return true;
    cache->is_damaged = true;
    if (row->number == LAYER_BASE)
        cache->damaged_base[row->bucket % ENTRY_BUCKETS] = true;
    return false;
}

static void fill(struct cache *cache, struct cache_cell *cell, const struct table_row *row)
{
    cell->is_in_layer = row->number == cache->layer;
    if (!is_intact(cache, row) || row->bytes.size == 0)
        return;
    cell->size = row->bytes.size;
    cell->bytes = memcpy(mem_resize(NULL, cell->size), row->bytes.data, cell->size);
    cache->n_bytes += cell->size;
}

static void read_expected(struct cache *cache)
{
    if (cache->expected != NULL && cache->read_ahead != NULL) {
        cache->read_ahead(cache->reader);
        cache->read_ahead = NULL;
    }
    while (cache->expected != NULL) {
        UNCLEARED struct span keys[BATCH_ROWS];
        uint32_t n = 0;
        for (; cache->expected != NULL && n < BATCH_ROWS;
             cache->expected = cache->expected->next_expected)
            keys[n++] = key_of(cache->expected);
        struct table_rows rows = tables_get(cache->tables, cache->layer, keys, n);
        for (uint32_t i = 0; i < rows.n; i++)
            fill(cache, find(cache, rows.at[i].key), &rows.at[i]);
        table_rows_release(&rows);
    }
}

static void expect(void *cache, struct span key)
{
    (void)find(cache, key);
}

bool cache_get(void *cache, struct span key, struct wire_state_entry *ret_entry)
{
    const struct cache_cell *cell = find(cache, key);

    read_expected(cache);
    return cell->size > 0 &&
           wire_decode_as(WIRE_state_entry, span_of(cell->bytes, cell->size), ret_entry) == WIRE_OK;
}

void cache_put(void *cache, struct span key, const struct wire_state_entry *entry)
{
    struct cache *self = cache;
    struct cache_cell *cell = find(self, key);
    const size_t max = entry != NULL ? wire_encoded_max(WIRE_state_entry, entry) : 0;

    read_expected(self);
    MUST(buf_append(&self->replaced, (const void *)&cell->bytes, sizeof(cell->bytes)));
    self->n_bytes -= cell->size;
    cell->bytes = entry != NULL ? mem_resize(NULL, max) : NULL;
    cell->size = entry != NULL ? wire_encode(WIRE_state_entry, entry, cell->bytes, max) : 0;
    self->n_bytes += cell->size;
    if (!cell->is_dirty) {
        cell->is_dirty = true;
        cell->next_dirty = self->dirty;
        self->dirty = cell;
    }
    if (key.data[0] == RANGE_VALUE && !cell->is_told && !self->is_quiet) {
        cell->is_told = true;
        self->changed(self->context, key);
    }
}

void cache_flush(struct cache *cache)
{
    while (cache->dirty != NULL) {
        UNCLEARED struct table_row rows[BATCH_ROWS];
        uint32_t n = 0;
        for (; cache->dirty != NULL && n < BATCH_ROWS; cache->dirty = cache->dirty->next_dirty) {
            struct cache_cell *cell = cache->dirty;
            const struct span bytes = span_of(cell->bytes, cell->size);
            rows[n] = (struct table_row){key_of(cell), bytes, entry_leaf(key_of(cell), bytes),
                                         cache->layer, entry_bucket(key_of(cell))};
            cache->touched[rows[n++].bucket] = true;
            cache->n_rows += !cell->is_in_layer;
            cell->is_in_layer = true;
            cell->is_dirty = cell->is_told = false;
        }
        tables_put(cache->tables, cache->layer, rows, n);
    }
}

static void free_replaced(struct cache *cache)
{
    for (size_t i = 0; i < cache->replaced.size / sizeof(void *); i++)
        free(((void **)(void *)cache->replaced.data)[i]);
    buf_clear(&cache->replaced);
}

void cache_forget(struct cache *cache)
{
    free_replaced(cache);
    buf_release(&cache->replaced);
    for (uint32_t i = 0; cache->chains != NULL && i < CHAINS; i++) {
        while (cache->chains[i] != NULL) {
            struct cache_cell *cell = cache->chains[i];
            cache->chains[i] = cell->next;
            free(cell->bytes);
            free(cell);
        }
    }
    free((void *)cache->chains);
    cache->chains = NULL;
    cache->dirty = cache->expected = cache->last_found = NULL;
    cache->n_bytes = 0;
}

void cache_trim(struct cache *cache)
{
    free_replaced(cache);
    if (cache->n_bytes < CACHED_BYTES_MAX)
        return;
    cache_flush(cache);
    cache_forget(cache);
}

void cache_scan(struct cache *cache, struct span from, struct span to, cache_visit *visit,
                void *context)
{
    struct entry_key next;

    entry_key_set(&next, from);
    cache_flush(cache);
    for (bool goes_on = true; goes_on;) {
        struct table_rows rows =
            tables_scan(cache->tables, cache->layer, entry_key_span(&next), to);
        goes_on = rows.n > 0 && rows.at[rows.n - 1].key.size < ENTRY_KEY_BYTES_MAX;
        for (uint32_t i = 0; goes_on && i < rows.n; i++) {
            struct wire_state_entry entry;
            if (is_intact(cache, &rows.at[i]) &&
                wire_decode_as(WIRE_state_entry, rows.at[i].bytes, &entry) == WIRE_OK)
                goes_on = visit(context, &rows.at[i], &entry);
        }
        if (goes_on) {
            entry_key_set(&next, rows.at[rows.n - 1].key);
            entry_key_byte(&next, 0);
        }
        table_rows_release(&rows);
    }
}

struct walker {
    struct cache *cache;
    entry_visit *visit;
    void *visitor;
};

/* The visit will probably change the entry, which need not be read a second time for that. */
static bool step(void *context, const struct table_row *row, const struct wire_state_entry *entry)
{
    const struct walker *walker = context;
    struct cache *cache = walker->cache;
    struct cache_cell *cell = find(cache, row->key);

    if (cell == cache->expected) {
        cache->expected = cell->next_expected;
        fill(cache, cell, row);
    }
    walker->visit(walker->visitor, row->key, entry);
    cache_trim(cache);
    return true;
}

static void walk(void *cache, struct span from, struct span to, entry_visit *visit, void *visitor)
{
    cache_scan(cache, from, to, step, &(struct walker){cache, visit, visitor});
}

struct entry_map cache_map(struct cache *cache)
{
    return (struct entry_map){cache, cache_get, cache_put, walk, expect};
}
