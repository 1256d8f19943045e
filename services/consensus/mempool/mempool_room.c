/* Who gets room. Only the validator that takes a bundle from a client judges the shares of client
 * and signer. If the others did so too, each would keep different bundles of a busy signer: voters
 * would lack what the leader proposes, and blame it for leaving out what only they have. */
#include "services/consensus/mempool/mempool_state.h"

/* What there would be with one bundle counted in. */
struct usage {
    struct mempool_share all;
    struct mempool_share part; /* of the validator that passed it on, or of all clients */
    struct mempool_share origin;
    struct mempool_share actor;
    struct mempool_share tenant; /* only of a client's new bundle */
    bool is_from_peer;
};

static bool is_within(const struct mempool_share *share, uint32_t bundles_max, uint64_t bytes_max)
{
    return share->bundles <= bundles_max && share->bytes <= bytes_max;
}

/* Many actors together can fill a part. One that asks for little still gets in. */
static bool is_small(const struct mempool_limits *limits, const struct usage *usage)
{
    return is_within(&usage->actor, 1, limits->small_bytes_max);
}

static enum mempool_verdict judge_part(const struct mempool_limits *limits,
                                       const struct usage *usage)
{
    if (usage->all.bundles > limits->bundles_max)
        return MEMPOOL_BUSY_BUNDLES;
    if (usage->all.bytes > limits->bytes_max)
        return MEMPOOL_BUSY_BYTES;
    if (is_within(&usage->part, limits->part_bundles_max, limits->part_bytes_max) ||
        is_small(limits, usage))
        return MEMPOOL_ADDED;
    return usage->is_from_peer ? MEMPOOL_BUSY_ORIGIN : MEMPOOL_BUSY_CLIENTS;
}

/* A sender may use only as much room as stays free, so another sender always finds room. */
static bool leaves_enough(const struct mempool_limits *limits, const struct usage *usage,
                          const struct mempool_share *share)
{
    return share->bundles == 1 || is_small(limits, usage) ||
           (usage->part.bundles + share->bundles <= limits->part_bundles_max &&
            usage->part.bytes + share->bytes <= limits->part_bytes_max);
}

/* A tenant may use a multiple of the room that stays free, so that its keys together leave some to
 * other tenants. The multiple is larger for a key's only bundle, so that the tenant's busy keys
 * also leave some to its quiet ones. */
constexpr unsigned TENANT_TIMES_FREE = 3;
constexpr unsigned TENANT_TIMES_FREE_FOR_ONLY_BUNDLE = 7;

static bool tenant_leaves_enough(const struct mempool_limits *limits, const struct usage *usage)
{
    const struct mempool_share *tenant = &usage->tenant;
    const uint32_t times =
        usage->actor.bundles == 1 ? TENANT_TIMES_FREE_FOR_ONLY_BUNDLE : TENANT_TIMES_FREE;
    const bool leaves_places =
        usage->part.bundles + tenant->bundles / times <= limits->part_bundles_max;

    if (is_small(limits, usage))
        return leaves_places || tenant->bundles <= (limits->part_bundles_max + 1) / 2;
    return tenant->bundles == 1 ||
           (leaves_places && usage->part.bytes + tenant->bytes / times <= limits->part_bytes_max);
}

static enum mempool_verdict judge_client(const struct mempool_limits *limits,
                                         const struct usage *usage)
{
    if (!is_within(&usage->actor, limits->actor_bundles_max, limits->actor_bytes_max) ||
        !leaves_enough(limits, usage, &usage->actor))
        return MEMPOOL_BUSY_ACTOR;
    if (!is_within(&usage->origin, limits->client_bundles_max, limits->client_bytes_max) ||
        !leaves_enough(limits, usage, &usage->origin))
        return MEMPOOL_BUSY_ORIGIN;
    return tenant_leaves_enough(limits, usage) ? MEMPOOL_ADDED : MEMPOOL_BUSY_TENANT;
}

static struct usage usage_of(const struct mempool *pool, const struct key *origin,
                             const struct key *actor, bool is_from_peer)
{
    struct usage usage = {
        .all = {.bundles = pool->n_live, .bytes = pool->bytes},
        .origin = mempool_shares_look(&pool->origins, origin),
        .actor = mempool_shares_look(&pool->actors, actor),
        .is_from_peer = is_from_peer,
    };

    usage.part = is_from_peer ? usage.origin : pool->clients;
    return usage;
}

/* A renewal still finds room in shares that other bundles have filled. */
static void discount_for_renewal(struct usage *usage)
{
    struct mempool_share *shares[] = {&usage->part, &usage->origin, &usage->actor, &usage->tenant};

    for (size_t i = 0; i < N_ELEMENTS(shares); i++) {
        shares[i]->bundles -= shares[i]->bundles / 16;
        shares[i]->bytes -= shares[i]->bytes / 16;
    }
}

enum mempool_verdict mempool_judge_room(const struct mempool *pool, const struct mempool_item *item)
{
    struct usage usage = usage_of(pool, &item->origin, &item->actor, item->is_from_peer);
    struct mempool_share *shares[] = {&usage.all, &usage.part, &usage.origin, &usage.actor,
                                      &usage.tenant};
    const struct key tenant = mempool_tenant_key(item->tenant);

    if (!item->is_from_peer)
        usage.tenant = mempool_shares_look(&pool->tenants, &tenant);
    for (size_t i = 0; i < N_ELEMENTS(shares); i++) {
        shares[i]->bundles++;
        shares[i]->bytes += item->body->size;
    }
    if (item->is_renewal)
        discount_for_renewal(&usage);
    enum mempool_verdict verdict = judge_part(&pool->limits, &usage);
    if (verdict != MEMPOOL_ADDED || item->is_from_peer)
        return verdict;
    return judge_client(&pool->limits, &usage);
}

bool mempool_may_stay(const struct mempool *pool, const struct mempool_entry *entry)
{
    struct usage usage = usage_of(pool, &pool->origins.list[entry->origin].key,
                                  &pool->actors.list[entry->actor].key, entry->is_from_peer);

    if (entry->is_renewal)
        discount_for_renewal(&usage);
    return judge_part(&pool->limits, &usage) == MEMPOOL_ADDED;
}
