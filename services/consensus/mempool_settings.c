/* The limits of the mempool, from the settings and the number of validators. */
#include "services/consensus/node.h"

/* The setting may be lower, but a mempool has to hold the largest bundle beside small ones. */
#define BYTES_MIN (UINT64_C(2) * MIB)
static_assert(BYTES_MIN > LARGE_BUNDLE_BYTES_MAX, "the largest bundle fits");

/* Of the mempool's bytes; always room for one bundle. */
static uint64_t part_of(uint64_t bytes, uint32_t n)
{
    return bytes / n > LARGE_BUNDLE_BYTES_MAX ? bytes / n : LARGE_BUNDLE_BYTES_MAX;
}

/* In larger sets the validators' parts overlap, or they would not hold a block. */
constexpr unsigned PARTS_MAX = 16;

/* An eighth of the mempool belongs to no validator: it is left for small bundles. */
static void set_parts(const struct node *node, struct mempool_limits *limits)
{
    uint32_t n = node->roster.members->n < PARTS_MAX ? node->roster.members->n : PARTS_MAX;

    limits->part_bundles_max = (limits->bundles_max - limits->bundles_max / 8 + n - 1) / n;
    limits->part_bytes_max = part_of(limits->bytes_max - limits->bytes_max / 8, n);
}

struct mempool_limits mempool_settings(const struct node *node)
{
    const struct conf *conf = node->env->conf;
    struct mempool_limits limits = mempool_limits_default();

    limits.bundles_max = (uint32_t)conf_u64(conf, SETTING_mempool_bundles);
    limits.bytes_max = conf_bytes(conf, SETTING_mempool_bytes);
    if (limits.bytes_max < BYTES_MIN)
        limits.bytes_max = BYTES_MIN;
    limits.client_bundles_max = (uint32_t)conf_u64(conf, SETTING_quota_per_origin);
    limits.client_bytes_max = part_of(limits.bytes_max, 2);
    set_parts(node, &limits);
    limits.actor_bundles_max = (uint32_t)conf_u64(conf, SETTING_quota_per_actor);
    limits.actor_bytes_max = part_of(limits.bytes_max, 8);
    limits.expiry_heights_max = node->roster.genesis->parameters.bundle_expiry_heights_max;
    return limits;
}

void node_share_mempool(struct node *node)
{
    struct mempool_limits limits = mempool_settings(node);

    mempool_set_shares(node->mempool, &limits);
}
