#include "services/libapm2/base/number_map.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

#define BUCKETS_MIN 16u
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

static struct number_entry **bucket_of(const struct number_map *map, uint64_t number)
{
    return &map->buckets[(number * GOLDEN_RATIO >> 32) & (map->n_buckets - 1)];
}

static void insert(struct number_map *map, struct number_entry *entry)
{
    struct number_entry **bucket = bucket_of(map, entry->number);

    entry->next = *bucket;
    *bucket = entry;
}

static void grow(struct number_map *map)
{
    const struct number_map old = *map;

    map->n_buckets = old.n_buckets > 0 ? 2 * old.n_buckets : BUCKETS_MIN;
    map->buckets = mem_new(map->n_buckets, sizeof(struct number_entry *));
    for (size_t i = 0; i < old.n_buckets; i++) {
        for (struct number_entry *entry = old.buckets[i], *next; entry != NULL; entry = next) {
            next = entry->next;
            insert(map, entry);
        }
    }
    free(old.buckets);
}

struct number_entry *number_map_find(const struct number_map *map, uint64_t number)
{
    struct number_entry *entry = map->n > 0 ? *bucket_of(map, number) : NULL;

    while (entry != NULL && entry->number != number)
        entry = entry->next;
    return entry;
}

void number_map_add(struct number_map *map, struct number_entry *entry)
{
    if (map->n == map->n_buckets)
        grow(map);
    insert(map, entry);
    map->n++;
}

void number_map_remove(struct number_map *map, const struct number_entry *entry)
{
    struct number_entry **at = bucket_of(map, entry->number);

    while (*at != entry)
        at = &(*at)->next;
    *at = entry->next;
    map->n--;
}

void number_map_release(struct number_map *map)
{
    free(map->buckets);
    *map = (struct number_map){.n = 0};
}
