/*
 * number_map - finds a request by its number.
 *
 * A hash table that grows. The entries are members of the caller's structs. Nodes do not choose the
 * numbers that are stored, so the hash needs no seed. A zeroed map is empty.
 */
#ifndef APM2_LIBAPM2_NUMBER_MAP_H
#define APM2_LIBAPM2_NUMBER_MAP_H

#include <stddef.h>
#include <stdint.h>

struct number_entry {
    uint64_t number;
    struct number_entry *next;
};

struct number_map {
    struct number_entry **buckets;
    size_t n, n_buckets;
};

/* NULL: no entry has this number. */
struct number_entry *number_map_find(const struct number_map *map, uint64_t number);
/* No other entry may have the same number. */
void number_map_add(struct number_map *map, struct number_entry *entry);
/* The entry must be in the map. */
void number_map_remove(struct number_map *map, const struct number_entry *entry);
void number_map_release(struct number_map *map);

#endif
