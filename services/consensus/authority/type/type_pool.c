#include "services/consensus/authority/type/type_pool.h"

#include <string.h>

#include "common/pure/base/limits.h"

#define STEP_BYTES ((size_t)1 * MIB)
/* A new definition moves the pass on by so many times its size. The gaps then stay below
 * 2 / (PACE - 2) of the most that was ever in use. */
constexpr unsigned PACE = 8;

/* Stands before each definition. */
struct header {
    const struct definition **owner; /* nullptr: this is a gap */
    size_t size;                     /* with the header */
};

/* nullptr: the region is exhausted. */
static void *region_take(struct pool_region *region, size_t size)
{
    const size_t at = (region->n_used + 7) / 8 * 8, end = at + size;

    if (end > region->n_reserved) {
        if (region->host != nullptr)
            region->host->exhaust();
        return nullptr;
    }
    if (end > region->n_usable && region->host != nullptr) {
        const size_t from = region->n_usable;
        region->n_usable =
            region->n_reserved - end > STEP_BYTES ? end + STEP_BYTES : region->n_reserved;
        region->host->extend(region->bytes + from, region->n_usable - from);
    }
    region->n_used = end;
    return region->bytes + at;
}

void *type_pool_take(struct type_pool *pool, void **free_list, size_t size)
{
    void *entry = *free_list;

    if (entry == nullptr)
        return region_take(&pool->entries, size);
    memcpy((void *)free_list, entry, sizeof(*free_list));
    return entry;
}

void type_pool_give(void **free_list, void *entry)
{
    memcpy(entry, (const void *)free_list, sizeof(*free_list));
    *free_list = entry;
}

static struct header *header_at(const struct type_pool *pool, size_t at)
{
    return (void *)(pool->definitions.bytes + at);
}

static void close_gaps(struct type_pool *pool, size_t n_bytes)
{
    const size_t until = pool->n_scanned + n_bytes;

    while (pool->n_scanned < until && pool->n_scanned < pool->definitions.n_used) {
        const struct header found = *header_at(pool, pool->n_scanned);
        if (found.owner != nullptr) {
            struct header *moved = memmove(header_at(pool, pool->n_packed),
                                           header_at(pool, pool->n_scanned), found.size);
            *found.owner = (const void *)(moved + 1);
            pool->n_packed += found.size;
        } else {
            pool->n_gaps--;
        }
        pool->n_scanned += found.size;
    }
    if (pool->n_scanned < pool->definitions.n_used)
        return;
    pool->definitions.n_used = pool->n_packed;
    pool->n_scanned = pool->n_packed = 0;
}

bool type_pool_store(struct type_pool *pool, const struct definition *definition,
                     const struct definition **owner)
{
    const size_t size = sizeof(struct header) + definition_size(definition);

    if (pool->n_gaps > 0 || pool->n_scanned > 0)
        close_gaps(pool, PACE * size);
    struct header *header = region_take(&pool->definitions, size);
    if (header == nullptr)
        return false;
    *header = (struct header){owner, size};
    *owner = memcpy(header + 1, definition, definition_size(definition));
    return true;
}

void type_pool_discard(struct type_pool *pool, const struct definition *stored)
{
    const size_t at = (size_t)((const uint8_t *)stored - pool->definitions.bytes);

    header_at(pool, at - sizeof(struct header))->owner = nullptr;
    pool->n_gaps++;
}

size_t type_pool_need(size_t n, size_t size)
{
    return n * (sizeof(struct header) + size) * 3 / 2;
}
