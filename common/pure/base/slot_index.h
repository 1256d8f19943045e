/*
 * slot_index - finds a slot of an array by its key, in a hash table of bounded size.
 *
 * Pure. The array with the keys and the index's own memory are the caller's. The hash
 * (SipHash) is seeded, so that nobody who chooses keys can make them collide. The index has
 * no visible order: it only answers for one key.
 *
 * Buckets are added one at a time as slots come in (linear hashing): no insertion has to lay
 * out everything again, and memory that is not needed is never touched.
 */
#ifndef APM2_SLOT_INDEX_H
#define APM2_SLOT_INDEX_H

#include "common/pure/base/ids.h"

#define SLOT_NONE UINT32_MAX
/* Most buckets are then empty, and a search for a new key reads nothing else from memory. */
#define SLOT_INDEX_BUCKETS_PER_SLOT 2u
#define SLOT_INDEX_LINKS_PER_SLOT 2u /* the next slot of its chain, and its hash */

/* Random, one per process: never the same on two nodes, never part of any state. */
struct slot_seed {
    uint8_t bytes[16];
};

struct slot_index_config {
    struct slot_seed seed;
    uint32_t slots_max;
    uint32_t *links;  /* slot_index_links() of them, all zero */
    const void *keys; /* slot 0's; slot i's key stands i * stride bytes behind it */
    size_t stride;
    size_t key_size;
};

struct slot_index {
    struct slot_index_config config;
    uint32_t n;         /* slots that can be found */
    uint32_t n_buckets; /* for the highest n so far, at least 1 */
    uint32_t mask;      /* the lowest 2^k - 1 that covers them */
};

/* The links begin with so many buckets. Those of the slots follow. */
static inline size_t slot_index_buckets(uint32_t slots_max)
{
    return (size_t)slots_max * SLOT_INDEX_BUCKETS_PER_SLOT;
}

/* How many links an index of so many slots wants. */
static inline size_t slot_index_links(uint32_t slots_max)
{
    return slot_index_buckets(slots_max) + (size_t)slots_max * SLOT_INDEX_LINKS_PER_SLOT;
}

void slot_index_init(struct slot_index *index, const struct slot_index_config *config);

/* SLOT_NONE: no slot has this key. */
uint32_t slot_index_find(const struct slot_index *index, const void *key);

/* For a caller that looks ahead, and hashes each key only once. */
uint32_t slot_index_hash(const struct slot_index *index, const void *key);
uint32_t slot_index_find_hashed(const struct slot_index *index, const void *key, uint32_t hash);
void slot_index_insert_hashed(struct slot_index *index, uint32_t slot, uint32_t hash);

/* Hints that change nothing: memory is fetched while the caller does other work. The second of each
 * pair reads what the first has fetched. Before a key is found or inserted: */
void slot_index_prefetch_bucket(const struct slot_index *index, uint32_t hash);
void slot_index_prefetch_chain(const struct slot_index *index, uint32_t hash);
/* Before a slot is removed: */
void slot_index_prefetch_link(const struct slot_index *index, uint32_t slot);
void slot_index_prefetch_slot(const struct slot_index *index, uint32_t slot);

/* The slot's key must be in place, and no other slot with the same key in the index (MUST). */
void slot_index_insert(struct slot_index *index, uint32_t slot);

/* The slot must be in the index (MUST). Its key is not read. */
void slot_index_remove(struct slot_index *index, uint32_t slot);

#endif
