#include "services/gateway/etcd/store/etcd_pool.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

constexpr uint64_t FNV_PRIME = UINT64_C(0x100000001b3);
constexpr uint64_t GOLDEN_RATIO = UINT64_C(0x9e3779b97f4a7c15);

/* Of the revision and the name, which identify a value without a pass over its bytes. */
static uint32_t hash_of(const struct apm2_object *object)
{
    uint64_t hash = object->revision * GOLDEN_RATIO;

    for (const char *at = object->name; *at != 0; at++)
        hash = (hash ^ (uint8_t)*at) * FNV_PRIME;
    return (uint32_t)(hash * GOLDEN_RATIO >> 32);
}

static struct etcd_value *copy(const struct apm2_object *object, uint64_t key)
{
    struct etcd_value *value = mem_resize(nullptr, sizeof(*value) + object->value_size);

    *value = (struct etcd_value){.link.key = key, .n_references = 1};
    memcpy(value->bytes, object->value, object->value_size);
    return value;
}

struct etcd_value *etcd_pool_take(struct etcd_pool *pool, const struct apm2_object *object)
{
    if (pool == nullptr)
        return copy(object, object->value_size);
    const uint64_t key = (uint64_t)hash_of(object) << 32 | object->value_size;
    for (struct hash_link *at = hash_table_find(&pool->values, key); at != nullptr;
         at = hash_table_next(at)) {
        struct etcd_value *value = OWNER_OF(at, struct etcd_value, link);
        if (memcmp(value->bytes, object->value, object->value_size) == 0) {
            value->n_references++;
            return value;
        }
    }
    struct etcd_value *value = copy(object, key);
    hash_table_add(&pool->values, &value->link);
    pool->n_bytes += etcd_value_bytes(value);
    return value;
}

static void take_out(struct etcd_pool *pool, const struct etcd_value *value)
{
    hash_table_remove(&pool->values, &value->link);
    pool->n_bytes -= etcd_value_bytes(value);
    if (pool->values.n == 0)
        hash_table_release(&pool->values, nullptr);
}

void etcd_pool_release(struct etcd_pool *pool, struct etcd_value *value)
{
    if (value == nullptr || --value->n_references > 0)
        return;
    if (pool != nullptr)
        take_out(pool, value);
    free(value);
}

void etcd_pool_mark(struct etcd_pool *pool, struct etcd_value *value, bool is_present)
{
    if (pool == nullptr || value == nullptr)
        return;
    if (is_present && value->n_present++ == 0)
        pool->n_present_bytes += etcd_value_bytes(value);
    if (!is_present && --value->n_present == 0)
        pool->n_present_bytes -= etcd_value_bytes(value);
}

size_t etcd_value_bytes(const struct etcd_value *value)
{
    return value != nullptr ? sizeof(*value) + etcd_value_size(value) + ETCD_BLOCK_OVERHEAD : 0;
}
