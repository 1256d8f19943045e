/*
 * table - numbered slots, found by the hash of what is in them.
 *
 * Pure; all memory is the caller's, all zero at init. A slot number is good from
 * table_add to table_remove. Free slots are given out again last freed first, so that
 * equal histories give equal numbers.
 */
#ifndef APM2_AUTHORITY_TABLE_H
#define APM2_AUTHORITY_TABLE_H

#include "common/pure/base/slot_index.h"
#include "services/consensus/authority/base/arena.h"

#define TABLE_COLUMNS_OF_SLOTS_MAX 16u

/* An array that grows with the slots of a table. */
struct table_column {
    void *bytes;
    size_t slot_size;
};

struct table {
    struct hash *keys;   /* by slot; zero: free */
    uint32_t *next_free; /* by slot */
    struct slot_index index;
    uint32_t capacity;  /* slots that the rules allow */
    uint32_t n;         /* slots in use */
    uint32_t n_touched; /* slots ever in use */
    uint32_t free_list; /* SLOT_NONE: none */

    /* Of this process; no part of the state. */
    uint32_t n_reserved; /* slots that the arrays were laid out for */
    uint32_t n_usable;   /* of them */
    const struct arena_host *host;
    uint32_t n_columns;
    struct table_column columns[TABLE_COLUMNS_OF_SLOTS_MAX];
};

/* Makes the first `n` slots usable in all columns. False: fewer are reserved. */
bool table_reach(struct table *table, uint32_t n);

uint32_t table_find(const struct table *table, const struct hash *key);

/* A free slot, for a table that has no keys. One more is reserved (MUST). */
uint32_t table_take_slot(struct table *table);

/* A slot for a key that is not there (MUST). SLOT_NONE: full. */
uint32_t table_add(struct table *table, const struct hash *key);
/* The same, given slot_index_hash of the key. */
uint32_t table_add_hashed(struct table *table, const struct hash *key, uint32_t hash);
void table_remove(struct table *table, uint32_t slot);

/* The first slot in use at or after `slot`, SLOT_NONE after the last. */
uint32_t table_next(const struct table *table, uint32_t slot);

static inline bool table_is_used(const struct table *table, uint32_t slot)
{
    return slot < table->n_touched && !hash_is_zero(&table->keys[slot]);
}

static inline bool table_is_full(const struct table *table)
{
    return table->n == table->capacity;
}

#endif
