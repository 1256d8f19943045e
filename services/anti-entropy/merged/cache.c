#include "services/anti-entropy/merged/cache.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* The live layer is written at once, with its positions. A draft can pause between its batches. */
#define LIVE_BYTES_MAX (2u * MIB)
#define DRAFT_BYTES_MAX (6u * MIB)
constexpr unsigned BATCH_ROWS = 1024;
/* For a read that no plan has foreseen. */
constexpr int QUERY_WORK = 8;
constexpr int SEARCH_PAGES_MAX = 3;
/* So many looks at an index cost as much as a query. */
constexpr unsigned KEYS_FOR_ONE_QUERY = 64;

struct cache_cell {
    struct hash_link link; /* by the seeded hash of its key */
    struct cache_cell *next_dirty, *next_expected;
    bool is_dirty, is_in_layer;
    bool is_stored; /* in this layer or below it */
    uint64_t told_until_slice;
    uint8_t *bytes;
    size_t size; /* 0: there is no such entry */
    size_t key_size;
    uint8_t key[];
};

void buf_wire(struct buf *buf, enum wire_id id, const void *message)
{
    const size_t max = wire_encoded_max(id, message);
    uint8_t *out = buf_reserve(buf, max);

    MUST(out != nullptr);
    const size_t size = wire_encode(id, message, out, max);
    MUST(size > 0);
    buf_grow(buf, size);
}

static struct cache_cell *cell_of(const struct hash_link *link)
{
    return OWNER_OF(link, struct cache_cell, link);
}

static struct span key_of(const struct cache_cell *cell)
{
    return span_of(cell->key, cell->key_size);
}

static struct prefix_index *index_of(struct cache *cache)
{
    if (cache->index == nullptr) {
        cache->index = mem_new(1, sizeof(*cache->index));
        randombytes_buf(cache->index->seed, sizeof(cache->index->seed));
        buf_init(&cache->replaced, SIZE_MAX / 8);
    }
    return cache->index;
}

/* A new cell waits to be read. */
static struct cache_cell *find_in_table(struct cache *cache, struct span key)
{
    uint64_t hash = 0;

    (void)crypto_shorthash((uint8_t *)&hash, key.data, key.size, index_of(cache)->seed);
    for (struct hash_link *at = hash_table_find(&cache->cells, hash); at != nullptr;
         at = hash_table_next(at))
        if (span_eq(key_of(cell_of(at)), key))
            return cell_of(at);
    struct cache_cell *cell = mem_resize(nullptr, sizeof(*cell) + key.size);
    *cell = (struct cache_cell){
        .link.key = hash, .next_expected = cache->expected, .key_size = key.size};
    memcpy(cell->key, key.data, key.size);
    cache->n_bytes += sizeof(*cell) + key.size;
    hash_table_add(&cache->cells, &cell->link);
    return cache->expected = cell;
}

/* A merge reads an entry, and then writes it. */
static struct cache_cell *find(struct cache *cache, struct span key)
{
    if (cache->last_found == nullptr || !span_eq(key_of(cache->last_found), key))
        cache->last_found = find_in_table(cache, key);
    return cache->last_found;
}

static bool is_intact(struct cache *cache, const struct table_row *row)
{
    const struct hash leaf = entry_leaf(row->key, row->bytes);

    if (hash_eq(&leaf, &row->leaf))
        return true;
    cache->is_damaged = true;
    if (row->number != cache->layer || cache->layer == LAYER_BASE)
        cache->damaged_base[row->bucket % ENTRY_BUCKETS] = true;
    return false;
}

static void fill(struct cache *cache, struct cache_cell *cell, const struct table_row *row)
{
    cell->is_in_layer = row->number == cache->layer;
    cell->is_stored = true;
    if (!is_intact(cache, row) || row->bytes.size == 0)
        return;
    cell->size = row->bytes.size;
    cell->bytes = memcpy(mem_resize(nullptr, cell->size), row->bytes.data, cell->size);
    cache->n_bytes += cell->size;
}

/* The row will probably be changed, and need not be read a second time for that. No cell may be
 * waiting to be read. */
static struct cache_cell *keep_row(struct cache *cache, const struct table_row *row)
{
    struct cache_cell *cell = find(cache, row->key);

    if (cell == cache->expected) {
        cache->expected = cell->next_expected;
        fill(cache, cell, row);
    }
    return cell;
}

static void read_ahead(struct cache *cache)
{
    if (cache->read_ahead != nullptr)
        cache->read_ahead(cache->reader);
    cache->read_ahead = nullptr;
}

static void read_expected(struct cache *cache)
{
    if (cache->expected != nullptr)
        read_ahead(cache);
    while (cache->expected != nullptr) {
        UNCLEARED struct span keys[BATCH_ROWS];
        uint32_t n = 0;
        for (; cache->expected != nullptr && n < BATCH_ROWS;
             cache->expected = cache->expected->next_expected)
            keys[n++] = key_of(cache->expected);
        if (cache->budget != nullptr && n < KEYS_FOR_ONE_QUERY)
            *cache->budget -= QUERY_WORK;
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

static bool decode(const struct cache_cell *cell, struct wire_state_entry *ret_entry)
{
    return cell->size > 0 &&
           wire_decode_as(WIRE_state_entry, span_of(cell->bytes, cell->size), ret_entry) == WIRE_OK;
}

bool cache_get(void *cache, struct span key, struct wire_state_entry *ret_entry)
{
    const struct cache_cell *cell = find(cache, key);

    read_expected(cache);
    return decode(cell, ret_entry);
}

static void note_in(const struct cache *cache, struct indexed_prefix *prefix,
                    const struct cache_cell *cell)
{
    struct wire_state_entry entry;

    if (decode(cell, &entry))
        due_tree_set(&prefix->keys, key_of(cell),
                     merge_due_stamp(cache->uses_rules_5, key_of(cell), &entry), cell->link.key);
    else
        due_tree_remove(&prefix->keys, key_of(cell));
}

static void note_in_index(struct cache *cache, const struct cache_cell *cell)
{
    struct indexed_prefix *holders[3];

    for (size_t i = prefix_index_holders(cache->index, key_of(cell), holders); i-- > 0;)
        note_in(cache, holders[i], cell);
}

void cache_put(void *cache, struct span key, const struct wire_state_entry *entry)
{
    struct cache *self = cache;
    struct cache_cell *cell = find(self, key);
    const size_t max = entry != nullptr ? wire_encoded_max(WIRE_state_entry, entry) : 0;

    read_expected(self);
    MUST(buf_append(&self->replaced, (const void *)&cell->bytes, sizeof(cell->bytes)));
    self->n_bytes -= cell->size;
    cell->bytes = entry != nullptr ? mem_resize(nullptr, max) : nullptr;
    cell->size = entry != nullptr ? wire_encode(WIRE_state_entry, entry, cell->bytes, max) : 0;
    self->n_bytes += cell->size;
    note_in_index(self, cell);
    if (entry != nullptr && !self->has_unwritten_match)
        self->has_unwritten_match = merge_prefixes(key, (size_t[3]){0}) > 0;
    if (!cell->is_dirty) {
        cell->is_dirty = true;
        cell->next_dirty = self->dirty;
        self->dirty = cell;
        self->n_dirty++;
    }
    if (key.data[0] == RANGE_VALUE && cell->told_until_slice <= self->index->slice &&
        !self->is_quiet) {
        cell->told_until_slice = self->index->slice + 1;
        self->changed(self->context, key);
    }
}

static void count_new_rows(struct cache *cache)
{
    static const uint8_t census[] = {RANGE_POSITION};
    const uint64_t n_before = cache->n_rows;

    for (const struct cache_cell *cell = cache->dirty; cell != nullptr; cell = cell->next_dirty)
        cache->n_rows += !cell->is_in_layer;
    if (cache->layer == LAYER_LIVE && cache->n_rows != n_before)
        cache_put(cache, span_of(census, 1), &(struct wire_state_entry){.count = cache->n_rows});
}

/* An entry that has come and gone since the last flush, like most pending reports, needs no row. */
static void skip_transient(struct cache *cache)
{
    for (struct cache_cell **link = &cache->dirty, *cell; (cell = *link) != nullptr;) {
        cell->is_dirty = cell->size > 0 || cell->is_stored;
        if (cell->is_dirty)
            link = &cell->next_dirty;
        else
            *link = cell->next_dirty;
    }
}

void cache_flush(struct cache *cache)
{
    skip_transient(cache);
    count_new_rows(cache);
    cache->has_unwritten_match = false;
    cache->n_dirty = 0;
    while (cache->dirty != nullptr) {
        UNCLEARED struct table_row rows[BATCH_ROWS];
        uint32_t n = 0;
        for (size_t size = 0; cache->dirty != nullptr && n < BATCH_ROWS && size < MIB / 2;
             cache->dirty = cache->dirty->next_dirty) {
            struct cache_cell *cell = cache->dirty;
            const struct span bytes = span_of(cell->bytes, cell->size);
            rows[n] = (struct table_row){key_of(cell),
                                         bytes,
                                         entry_leaf(key_of(cell), bytes),
                                         cache->layer,
                                         entry_bucket(key_of(cell)),
                                         0};
            cache->touched[rows[n++].bucket] = true;
            size += bytes.size;
            cell->is_in_layer = cell->is_stored = true;
            cell->is_dirty = false;
        }
        tables_put(cache->tables, cache->layer, rows, n);
        if (cache->layer == LAYER_DRAFT && cache->dirty != nullptr)
            cache->pause(cache->pauser);
    }
}

static void free_replaced(struct cache *cache)
{
    for (size_t i = 0; i < cache->replaced.size / sizeof(void *); i++)
        free(((void **)(void *)cache->replaced.data)[i]);
    buf_clear(&cache->replaced);
}

static void free_cell(struct hash_link *link)
{
    free(cell_of(link)->bytes);
    free(cell_of(link));
}

static void free_cells(struct cache *cache)
{
    hash_table_release(&cache->cells, free_cell);
    cache->dirty = cache->expected = cache->last_found = nullptr;
    cache->n_bytes = cache->n_dirty = 0;
}

void cache_forget(struct cache *cache)
{
    if (cache->index == nullptr)
        return;
    free_replaced(cache);
    buf_release(&cache->replaced);
    free_cells(cache);
    prefix_index_release(cache->index);
    free(cache->index);
    cache->index = nullptr;
}

static void bound_memory(struct cache *cache)
{
    free_replaced(cache);
    if (cache->n_bytes < (cache->layer == LAYER_DRAFT ? DRAFT_BYTES_MAX : LIVE_BYTES_MAX))
        return;
    cache_flush(cache);
    free_cells(cache);
}

void cache_trim(struct cache *cache)
{
    prefix_index_end_slice(index_of(cache));
    cache->n_search_pages = 0;

    bound_memory(cache);
}

/* ---- scans ---- */

/* False if the key is too long to be intact. */
static bool set_above(struct entry_key *key, struct span last)
{
    if (last.size >= ENTRY_KEY_BYTES_MAX)
        return false;
    entry_key_set(key, last);
    entry_key_byte(key, 0);
    return true;
}

typedef bool page_visit(struct cache *cache, const struct table_rows *rows, const void *context);

static void scan_pages(struct cache *cache, struct span from, struct span to, page_visit *visit,
                       const void *context)
{
    struct entry_key next;

    entry_key_set(&next, from);
    for (bool goes_on = true; goes_on;) {
        cache_flush(cache);
        struct table_rows rows =
            tables_scan(cache->tables, cache->layer, entry_key_span(&next), to);
        goes_on = visit(cache, &rows, context) && rows.has_more &&
                  set_above(&next, rows.at[rows.n - 1].key);
        table_rows_release(&rows);
        if (goes_on && cache->pause != nullptr)
            cache->pause(cache->pauser);
    }
}

struct scanner {
    cache_visit *visit;
    void *context;
};

static bool scan_page(struct cache *cache, const struct table_rows *rows, const void *context)
{
    const struct scanner *scanner = context;
    struct wire_state_entry entry;

    for (uint32_t i = 0; i < rows->n; i++)
        if (is_intact(cache, &rows->at[i]) &&
            wire_decode_as(WIRE_state_entry, rows->at[i].bytes, &entry) == WIRE_OK &&
            !scanner->visit(scanner->context, &rows->at[i], &entry))
            return false;
    return true;
}

void cache_scan(struct cache *cache, struct span from, struct span to, cache_visit *visit,
                void *context)
{
    scan_pages(cache, from, to, scan_page, &(struct scanner){visit, context});
}

static bool walk_page(struct cache *cache, const struct table_rows *rows, const void *context)
{
    const struct entry_walk *walk = context;
    struct wire_state_entry entry;

    read_expected(cache);
    for (uint32_t i = 0; i < rows->n; i++)
        (void)keep_row(cache, &rows->at[i]);
    for (uint32_t i = 0; i < rows->n; i++)
        if (decode(find(cache, rows->at[i].key), &entry))
            walk->prefetch(walk->context, rows->at[i].key, &entry);
    read_expected(cache);
    for (uint32_t i = 0; i < rows->n; i++) {
        if (!decode(keep_row(cache, &rows->at[i]), &entry))
            continue;
        walk->visit(walk->context, rows->at[i].key, &entry);
        if (entry.file_size > 0)
            bound_memory(cache);
    }
    cache_trim(cache);
    return true;
}

static void walk(void *cache, enum entry_range range, const struct entry_walk *visitor)
{
    const uint8_t bounds[] = {(uint8_t)range, (uint8_t)(range + 1)};

    scan_pages(cache, span_of(bounds, 1), span_of(bounds + 1, 1), walk_page, visitor);
}

/* ---- searches ---- */

static void expect_search(void *cache, struct span prefix)
{
    (void)prefix_index_find(index_of(cache), prefix);
}

static struct table_prefix unread_part(const struct indexed_prefix *prefix)
{
    const struct span bytes = span_of(prefix->bytes, prefix->size);

    return (struct table_prefix){bytes, prefix->unread != nullptr ? entry_key_span(prefix->unread)
                                                                  : bytes};
}

/* Most values keep nothing for removals. One look at the keys between the lowest and the highest of
 * the expected prefixes of RANGE_KEPT then spares a look at each. */
static void skip_empty_kept(struct cache *cache)
{
    struct span lowest = {nullptr, 0};
    struct entry_key end = {.size = 0};
    UNCLEARED struct entry_key above;
    uint32_t n = 0;

    for (struct indexed_prefix *at = prefix_index_expected(cache->index, nullptr); at != nullptr;
         at = prefix_index_expected(cache->index, at)) {
        const struct span prefix = span_of(at->bytes, at->size);
        if (at->bytes[0] != RANGE_KEPT)
            continue;
        if (n++ == 0 || entry_key_cmp(prefix, lowest) < 0)
            lowest = prefix;
        entry_key_set(&above, prefix);
        entry_key_successor(&above);
        if (entry_key_cmp(entry_key_span(&above), entry_key_span(&end)) > 0)
            entry_key_set(&end, entry_key_span(&above));
    }
    if (n < KEYS_FOR_ONE_QUERY)
        return;
    struct table_rows rows = tables_scan(cache->tables, cache->layer, lowest, entry_key_span(&end));
    for (struct indexed_prefix *at = prefix_index_expected(cache->index, nullptr);
         rows.n == 0 && at != nullptr; at = prefix_index_expected(cache->index, at))
        at->is_complete |= at->bytes[0] == RANGE_KEPT;
    table_rows_release(&rows);
}

/* One page, of the wanted prefix and then of the expected ones. */
static void read_prefixes(struct cache *cache, struct indexed_prefix *wanted)
{
    UNCLEARED struct indexed_prefix *prefixes[BATCH_ROWS];
    UNCLEARED struct table_prefix parts[BATCH_ROWS];
    uint32_t n = 1;

    read_ahead(cache);
    read_expected(cache);
    for (struct cache_cell *cell = cache->dirty;
         cache->index->has_new && cache->has_unwritten_match && cell != nullptr;
         cell = cell->next_dirty)
        if (cell->size > 0)
            note_in_index(cache, cell);
    if (cache->index->has_new && cache->n_search_pages <= 0)
        skip_empty_kept(cache);
    cache->index->has_new = false;
    prefixes[0] = wanted;
    for (struct indexed_prefix *at = prefix_index_expected(cache->index, nullptr);
         at != nullptr && n < BATCH_ROWS; at = prefix_index_expected(cache->index, at))
        if (at != wanted && !at->is_complete && at->unread == nullptr)
            prefixes[n++] = at;
    for (uint32_t i = 0; i < n; i++)
        parts[i] = unread_part(prefixes[i]);
    struct table_rows rows = tables_scan_prefixes(cache->tables, cache->layer, parts, n);
    for (uint32_t i = 0; i < rows.n; i++) {
        prefixes[rows.at[i].prefix]->n_rows_read++;
        note_in(cache, prefixes[rows.at[i].prefix], keep_row(cache, &rows.at[i]));
    }
    if (rows.has_more) {
        n = rows.at[rows.n - 1].prefix;
        prefixes[n]->unread = mem_resize(prefixes[n]->unread, sizeof(struct entry_key));
        prefixes[n]->is_complete = !set_above(prefixes[n]->unread, rows.at[rows.n - 1].key);
    }
    while (n > 0)
        prefixes[--n]->is_complete = true;
    table_rows_release(&rows);
}

/* The index outlasts the cells, so the rows that a sweep finds may have to be read again. */
static void expect_found(struct cache *cache, const struct indexed_prefix *prefix,
                         struct span found, uint64_t stamp)
{
    const struct cache_cell *cell = find(cache, found);

    for (uint32_t n = 1; cell == cache->expected && n < BATCH_ROWS / 16 &&
                         (found = due_tree_next(prefix->keys, found, stamp)).size > 0;
         n++)
        cell = find(cache, found);
}

static enum entry_search search(void *context, struct span bytes, uint64_t stamp,
                                struct entry_key *key)
{
    struct cache *cache = context;
    struct indexed_prefix *prefix = prefix_index_find(index_of(cache), bytes);

    prefix->was_searched = true;
    for (;; cache->n_search_pages++) {
        const struct span found = due_tree_next(prefix->keys, entry_key_span(key), stamp);
        if (found.size > 0 &&
            (prefix->is_complete || entry_key_cmp(found, unread_part(prefix).from) < 0)) {
            expect_found(cache, prefix, found, stamp);
            entry_key_set(key, found);
            return SEARCH_FOUND;
        }
        if (prefix->is_complete)
            return SEARCH_ENDED;
        if (cache->n_search_pages == SEARCH_PAGES_MAX)
            return SEARCH_UNFINISHED;
        read_prefixes(cache, prefix);
    }
}

struct entry_map cache_map(struct cache *cache)
{
    return (struct entry_map){cache, cache_get, cache_put, walk, search, expect, expect_search};
}
