#include "services/consensus/mempool/mempool_share.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

void mempool_shares_init(struct mempool_shares *shares, uint32_t keys_max,
                         const struct slot_seed *seed)
{
    shares->list = mem_new(keys_max, sizeof(*shares->list));
    shares->list_max = keys_max;
    shares->n_touched = 0;
    shares->free = SLOT_NONE;
    const struct slot_index_config index = {
        .seed = *seed,
        .slots_max = keys_max,
        .links = mem_new(slot_index_links(keys_max), sizeof(uint32_t)),
        .keys = &shares->list[0].key,
        .stride = sizeof(*shares->list),
        .key_size = sizeof(struct key),
    };
    slot_index_init(&shares->index, &index);
}

void mempool_shares_release(struct mempool_shares *shares)
{
    free(shares->index.config.links);
    free(shares->list);
    shares->list = nullptr;
}

struct mempool_share mempool_shares_look(const struct mempool_shares *shares, const struct key *key)
{
    uint32_t slot = slot_index_find(&shares->index, key);
    return slot == SLOT_NONE ? (struct mempool_share){.key = *key} : shares->list[slot];
}

static uint32_t take_slot(struct mempool_shares *shares)
{
    uint32_t slot = shares->free;
    if (slot != SLOT_NONE) {
        shares->free = shares->list[slot].next_free;
        return slot;
    }
    MUST(shares->n_touched < shares->list_max);
    return shares->n_touched++;
}

uint32_t mempool_shares_take(struct mempool_shares *shares, const struct key *key, uint64_t bytes)
{
    uint32_t slot = slot_index_find(&shares->index, key);
    if (slot == SLOT_NONE) {
        slot = take_slot(shares);
        shares->list[slot].key = *key;
        slot_index_insert(&shares->index, slot);
    }
    shares->list[slot].bundles++;
    shares->list[slot].bytes += bytes;
    return slot;
}

void mempool_shares_give(struct mempool_shares *shares, uint32_t slot, uint64_t bytes)
{
    struct mempool_share *share = &shares->list[slot];
    MUST(share->bundles > 0 && share->bytes >= bytes);
    share->bytes -= bytes;
    if (--share->bundles > 0)
        return;
    slot_index_remove(&shares->index, slot);
    share->next_free = shares->free;
    shares->free = slot;
}
