/*
 * Checks the bound of docs/reference/worst-cases.md on how long a leader passes over a key's oldest
 * bundle.
 *
 * It follows what enters each node's mempool, and counts the blocks that the node builds while a
 * bundle is the oldest of its key. The model says to which tenant a key belongs.
 */
#include "common/platform/os/mem.h"
#include "services/consensus/mempool/mempool.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/system/wrap.h"

constexpr unsigned BLOCKS_PER_TURN = 10;

struct admitted {
    struct hash id;
    struct key key, tenant;
    uint32_t cost, bytes;
    bool is_renewal, is_oldest;
    uint64_t expiry_height, n_passed;
    uint64_t n_tenants, n_keys, size; /* the most while it was the oldest */
};

static struct admitted_list {
    struct admitted *at;
    uint32_t n;
} of_hosts[HOSTS_MAX];

static struct key tenant_of(const struct key *key)
{
    const struct model *model = history_model();
    const struct model_capability *all = model->capabilities.at;

    for (const struct model_capability *at = all; at < all + model->capabilities.n; at++) {
        if (at->is_removed || !key_eq(&at->subject, key))
            continue;
        while (at->depth > 1)
            at = &all[at->parent];
        return at->subject;
    }
    return *key;
}

WRAP(enum mempool_verdict, mempool_add, struct mempool *pool, const struct mempool_item *item)
{
    struct admitted_list *list = &of_hosts[this_host()->index];
    const bool is_listed = mempool_is_wanted(pool, &item->id);

    if (mempool_size(pool).bundles == 0)
        list->n = 0; /* also after a restart */
    const enum mempool_verdict verdict = real_mempool_add(pool, item);
    if (verdict != MEMPOOL_ADDED || item->is_config || is_listed)
        return verdict;
    list->at = mem_resize(list->at, (list->n + 1) * sizeof(*list->at));
    list->at[list->n++] = (struct admitted){item->id,
                                            item->actor,
                                            tenant_of(&item->actor),
                                            item->cost,
                                            item->body->size,
                                            .is_renewal = item->is_renewal,
                                            .expiry_height = item->expiry_height};
    return verdict;
}

static void forget_ordered(const struct mempool *pool, const struct hash *ids, uint32_t n_ids)
{
    struct admitted_list *list = &of_hosts[this_host()->index];
    uint32_t n_kept = 0;

    for (const struct admitted *bundle = list->at; bundle < list->at + list->n; bundle++) {
        bool waits = mempool_seen(pool, &bundle->id) == MEMPOOL_DUPLICATE;
        for (uint32_t i = 0; i < n_ids && waits; i++)
            waits = !hash_eq(&ids[i], &bundle->id);
        if (waits)
            list->at[n_kept++] = *bundle;
    }
    list->n = n_kept;
}

WRAP(bool, mempool_mark, struct mempool *pool, const struct hash *block, const struct hash *ids,
     uint32_t n_ids)
{
    forget_ordered(pool, ids, n_ids);
    return real_mempool_mark(pool, block, ids, n_ids);
}

static bool share_tenant(const struct admitted *a, const struct admitted *b)
{
    return a->is_renewal == b->is_renewal && key_eq(&a->tenant, &b->tenant);
}

/* Marks the oldest bundle of each key, and returns the number of tenants. */
static uint64_t find_oldest(const struct admitted_list *list)
{
    uint64_t n_tenants = 0;

    for (struct admitted *bundle = list->at; bundle < list->at + list->n; bundle++) {
        bool is_new_tenant = true;
        bundle->is_oldest = true;
        for (const struct admitted *older = list->at; older < bundle && bundle->is_oldest;
             older++) {
            is_new_tenant &= !share_tenant(older, bundle);
            bundle->is_oldest =
                older->is_renewal != bundle->is_renewal || !key_eq(&older->key, &bundle->key);
        }
        n_tenants += is_new_tenant && bundle->is_oldest;
    }
    return n_tenants;
}

/* Its turns begin when a quorum holds it (PROPOSE 6). */
static bool is_spreading(const struct mempool *pool, const struct admitted *bundle)
{
    struct mempool_item item;

    return mempool_look(pool, &bundle->id, &item) && item.is_spreading;
}

/* Before a block is built. */
static void check_waits(const struct mempool *pool, const struct admitted_list *list,
                        const struct mempool_budget *budget)
{
    const uint64_t n_tenants = find_oldest(list);

    for (struct admitted *bundle = list->at; bundle < list->at + list->n; bundle++) {
        uint64_t n_keys = 0;
        if (!bundle->is_oldest || bundle->expiry_height < budget->height ||
            is_spreading(pool, bundle))
            continue;
        for (const struct admitted *other = list->at; other < list->at + list->n; other++) {
            n_keys += other->is_oldest && share_tenant(other, bundle);
            bundle->size = most(bundle->size, 1 + most((other->cost - 1) / budget->cost_max,
                                                       (other->bytes - 1) / budget->bytes_max));
        }
        bundle->n_keys = most(bundle->n_keys, n_keys);
        bundle->n_tenants = most(bundle->n_tenants, n_tenants);
        if (bundle->n_passed == 1)
            trace_count("checked", "waits for a turn");
        if (++bundle->n_passed >
            BLOCKS_PER_TURN * bundle->n_tenants * bundle->n_keys * bundle->size)
            violation("fair turns",
                      "a bundle waits for %u blocks among %u tenants, and its own has %u keys",
                      (unsigned)bundle->n_passed, (unsigned)bundle->n_tenants,
                      (unsigned)bundle->n_keys);
    }
}

WRAP(uint32_t, mempool_pick, struct mempool *pool, const struct mempool_chain *chain,
     const struct mempool_budget *budget, const struct mempool_filter *filter, struct hash *ids)
{
    forget_ordered(pool, nullptr, 0);
    check_waits(pool, &of_hosts[this_host()->index], budget);
    const uint32_t n = real_mempool_pick(pool, chain, budget, filter, ids);
    forget_ordered(pool, ids, n);
    return n;
}
