#include "services/gateway/etcd/store/etcd_pool.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

#define BUCKETS_MIN 64u
#define FNV_PRIME UINT64_C(0x100000001b3)
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

/* Of the revision and the name, which identify a value without a pass over its bytes. */
static uint32_t hash_of(const struct apm2_object *object)
{
    uint64_t hash = object->revision * GOLDEN_RATIO;

    for (const char *at = object->name; *at != 0; at++)
        hash = (hash ^ (uint8_t)*at) * FNV_PRIME;
    return (uint32_t)(hash * GOLDEN_RATIO >> 32);
}

static struct etcd_value **bucket_of(const struct etcd_pool *pool, uint32_t hash)
{
    return &pool->buckets[hash & (pool->n_buckets - 1)];
}

static void insert(struct etcd_pool *pool, struct etcd_value *value)
{
    value->next = *bucket_of(pool, value->hash);
    *bucket_of(pool, value->hash) = value;
}

static void grow(struct etcd_pool *pool)
{
    const struct etcd_pool old = *pool;

    pool->n_buckets = old.n_buckets > 0 ? 2 * old.n_buckets : BUCKETS_MIN;
    pool->buckets = mem_new(pool->n_buckets, sizeof(struct etcd_value *));
    for (size_t i = 0; i < old.n_buckets; i++) {
        for (struct etcd_value *value = old.buckets[i], *next; value != NULL; value = next) {
            next = value->next;
            insert(pool, value);
        }
    }
    free((void *)old.buckets);
}

static struct etcd_value *copy(const struct apm2_object *object, uint32_t hash)
{
    struct etcd_value *value = mem_resize(NULL, sizeof(*value) + object->value_size);

    *value =
        (struct etcd_value){.hash = hash, .size = (uint32_t)object->value_size, .n_references = 1};
    memcpy(value->bytes, object->value, object->value_size);
    return value;
}

struct etcd_value *etcd_pool_take(struct etcd_pool *pool, const struct apm2_object *object)
{
    if (pool == NULL)
        return copy(object, 0);
    if (pool->n_values == pool->n_buckets)
        grow(pool);
    const uint32_t hash = hash_of(object);
    for (struct etcd_value *value = *bucket_of(pool, hash); value != NULL; value = value->next) {
        if (value->hash == hash && value->size == object->value_size &&
            memcmp(value->bytes, object->value, value->size) == 0) {
            value->n_references++;
            return value;
        }
    }
    struct etcd_value *value = copy(object, hash);
    insert(pool, value);
    pool->n_values++;
    pool->n_bytes += etcd_value_bytes(value);
    return value;
}

static void take_out(struct etcd_pool *pool, const struct etcd_value *value)
{
    struct etcd_value **link = bucket_of(pool, value->hash);

    while (*link != value)
        link = &(*link)->next;
    *link = value->next;
    pool->n_bytes -= etcd_value_bytes(value);
    if (--pool->n_values > 0)
        return;
    free((void *)pool->buckets);
    pool->buckets = NULL;
    pool->n_buckets = 0;
}

void etcd_pool_release(struct etcd_pool *pool, struct etcd_value *value)
{
    if (value == NULL || --value->n_references > 0)
        return;
    if (pool != NULL)
        take_out(pool, value);
    free(value);
}

void etcd_pool_mark(struct etcd_pool *pool, struct etcd_value *value, bool is_present)
{
    if (pool == NULL || value == NULL)
        return;
    if (is_present && value->n_present++ == 0)
        pool->n_present_bytes += etcd_value_bytes(value);
    if (!is_present && --value->n_present == 0)
        pool->n_present_bytes -= etcd_value_bytes(value);
}

size_t etcd_value_bytes(const struct etcd_value *value)
{
    return value != NULL ? sizeof(*value) + value->size + ETCD_BLOCK_OVERHEAD : 0;
}
