/*
 * hash_table - finds items by a 64-bit key, and grows with their number.
 *
 * Give the item a struct hash_link, set its key and add it; OWNER_OF gives the item of a link that
 * was found. An item with a longer name uses a hash of that name as its key. Several items may then
 * have the same key, so compare the names while you go from hash_table_find to hash_table_next.
 *
 * The table has no secret. If others choose the names, hash them with crypto_shorthash and a random
 * seed, so that nobody can make them collide. A zeroed table is empty.
 */
#ifndef APM2_HASH_TABLE_H
#define APM2_HASH_TABLE_H

#include <stdint.h>

#include "common/pure/base/owner.h"

struct hash_link {
    uint64_t key;
    struct hash_link *next;
};

struct hash_table {
    struct hash_link **buckets;
    size_t n, n_buckets;
};

/* nullptr: no link has this key. */
struct hash_link *hash_table_find(const struct hash_table *table, uint64_t key);
/* Another link with the same key. nullptr: all have been returned. */
struct hash_link *hash_table_next(const struct hash_link *link);
void hash_table_add(struct hash_table *table, struct hash_link *link);
/* The link must be in the table. */
void hash_table_remove(struct hash_table *table, const struct hash_link *link);
/* Leaves the table empty, and passes the links to `release`, if that is not nullptr, in any order.
 */
void hash_table_release(struct hash_table *table, void (*release)(struct hash_link *link));

#endif
