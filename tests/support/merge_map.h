/*
 * merge_map - the entries of a merge in a sorted array.
 */
#ifndef APM2_SUPPORT_MERGE_MAP_H
#define APM2_SUPPORT_MERGE_MAP_H

#include <stdlib.h>

#include "tests/support/merge_draw.h"

struct map_row {
    struct span key, bytes;
    struct wire_state_entry entry;
    struct map_row *older; /* of all rows that were ever made */
    uint8_t data[];
};

static struct {
    struct map_row *rows[4096], *newest;
    uint32_t n;
    uint64_t n_reads;
} map;

static inline void map_clear(void)
{
    while (map.newest != nullptr) {
        struct map_row *row = map.newest;
        map.newest = row->older;
        free(row);
    }
    map.n = 0;
}

/* Of the first row that is not below the key. */
static inline uint32_t map_place(struct span key)
{
    uint32_t low = 0;

    for (uint32_t high = map.n; low < high;) {
        const uint32_t middle = (low + high) / 2;
        if (entry_key_cmp(map.rows[middle]->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static inline bool map_has(uint32_t at, struct span key)
{
    return at < map.n && span_eq(map.rows[at]->key, key);
}

static inline uint32_t map_after(struct span key)
{
    const uint32_t at = map_place(key);

    return at + map_has(at, key);
}

static inline bool map_get(void *context, struct span key, struct wire_state_entry *ret_entry)
{
    const uint32_t at = map_place(key);

    (void)context;
    map.n_reads++;
    if (map_has(at, key))
        *ret_entry = map.rows[at]->entry;
    return map_has(at, key);
}

static inline void map_put(void *context, struct span key, const struct wire_state_entry *entry)
{
    const uint32_t at = map_place(key);

    (void)context;
    if (map_has(at, key))
        memmove((void *)&map.rows[at], (void *)&map.rows[at + 1], (--map.n - at) * sizeof(void *));
    if (entry == nullptr)
        return;
    const size_t max = wire_encoded_max(WIRE_state_entry, entry);
    struct map_row *row = malloc(sizeof(*row) + key.size + max);
    MUST(row != nullptr && map.n < N_ELEMENTS(map.rows));
    row->key = span_of(memcpy(row->data, key.data, key.size), key.size);
    row->bytes = span_of(row->data + key.size,
                         wire_encode(WIRE_state_entry, entry, row->data + key.size, max));
    MUST(wire_decode_as(WIRE_state_entry, row->bytes, &row->entry) == WIRE_OK);
    row->older = map.newest;
    memmove((void *)&map.rows[at + 1], (void *)&map.rows[at], (map.n++ - at) * sizeof(void *));
    map.rows[at] = map.newest = row;
}

static inline void map_digest(struct hash *digest)
{
    for (uint32_t i = 0; i < map.n; i++) {
        const struct hash leaf = entry_leaf(map.rows[i]->key, map.rows[i]->bytes);
        *digest = merkle_node(digest, &leaf);
    }
}

#endif
