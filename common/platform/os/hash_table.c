#include "common/platform/os/hash_table.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

constexpr unsigned BUCKETS_MIN = 16;
constexpr uint64_t GOLDEN_RATIO = UINT64_C(0x9e3779b97f4a7c15);

static struct hash_link **bucket_of(const struct hash_table *table, uint64_t key)
{
    return &table->buckets[(key * GOLDEN_RATIO >> 32) & (table->n_buckets - 1)];
}

static void insert(struct hash_table *table, struct hash_link *link)
{
    struct hash_link **bucket = bucket_of(table, link->key);

    link->next = *bucket;
    *bucket = link;
}

static void grow(struct hash_table *table)
{
    const struct hash_table old = *table;

    table->n_buckets = old.n_buckets > 0 ? 2 * old.n_buckets : BUCKETS_MIN;
    table->buckets = mem_new(table->n_buckets, sizeof(struct hash_link *));
    for (size_t i = 0; i < old.n_buckets; i++) {
        for (struct hash_link *link = old.buckets[i], *next; link != nullptr; link = next) {
            next = link->next;
            insert(table, link);
        }
    }
    free(old.buckets);
}

static struct hash_link *first_with(struct hash_link *link, uint64_t key)
{
    while (link != nullptr && link->key != key)
        link = link->next;
    return link;
}

struct hash_link *hash_table_find(const struct hash_table *table, uint64_t key)
{
    return table->n > 0 ? first_with(*bucket_of(table, key), key) : nullptr;
}

struct hash_link *hash_table_next(const struct hash_link *link)
{
    return first_with(link->next, link->key);
}

void hash_table_add(struct hash_table *table, struct hash_link *link)
{
    if (table->n == table->n_buckets)
        grow(table);
    insert(table, link);
    table->n++;
}

void hash_table_remove(struct hash_table *table, const struct hash_link *link)
{
    struct hash_link **at = bucket_of(table, link->key);

    while (*at != link)
        at = &(*at)->next;
    *at = link->next;
    table->n--;
}

void hash_table_release(struct hash_table *table, void (*release)(struct hash_link *link))
{
    for (size_t i = 0; release != nullptr && i < table->n_buckets; i++) {
        for (struct hash_link *link = table->buckets[i], *next; link != nullptr; link = next) {
            next = link->next;
            release(link);
        }
    }
    free(table->buckets);
    *table = (struct hash_table){.n = 0};
}
