#include "common/pure/base/slot_index.h"

#include <sodium.h>

#include "common/pure/base/must.h"

static_assert(sizeof(struct slot_seed) == crypto_shorthash_KEYBYTES, "the hash's own key");

/* A link is a slot + 1, so that memory of zeros is an empty index. */
constexpr unsigned END = 0;
constexpr unsigned BUCKETS_AHEAD = 4;

void slot_index_init(struct slot_index *index, const struct slot_index_config *config)
{
    MUST(config->slots_max > 0 && config->slots_max < SLOT_NONE / 2 / SLOT_INDEX_BUCKETS_PER_SLOT);
    *index = (struct slot_index){.config = *config, .n_buckets = 1};
}

static const void *key_of(const struct slot_index *index, uint32_t slot)
{
    return (const uint8_t *)index->config.keys + (size_t)slot * index->config.stride;
}

static uint32_t *next_of(const struct slot_index *index, uint32_t slot)
{
    size_t n_buckets_max = slot_index_buckets(index->config.slots_max);

    return &index->config.links[n_buckets_max + (size_t)slot * SLOT_INDEX_LINKS_PER_SLOT];
}

/* Beside its link. A key is far away in memory, so it is read only when its hash is right. */
static uint32_t *hash_at(const struct slot_index *index, uint32_t slot)
{
    return next_of(index, slot) + 1;
}

uint32_t slot_index_hash(const struct slot_index *index, const void *key)
{
    uint8_t hash[crypto_shorthash_BYTES];
    uint32_t word;

    (void)crypto_shorthash(hash, key, index->config.key_size, index->config.seed.bytes);
    memcpy(&word, hash, sizeof(word));
    return word;
}

static uint32_t bucket_of(const struct slot_index *index, uint32_t hash)
{
    uint32_t bucket = hash & index->mask;
    return bucket < index->n_buckets ? bucket : bucket & index->mask >> 1;
}

/* Most keys are digests, which are compared without a call. */
static bool has_key(const struct slot_index *index, uint32_t slot, const void *key)
{
    if (index->config.key_size == sizeof(struct hash))
        return memcmp(key_of(index, slot), key, sizeof(struct hash)) == 0;
    return memcmp(key_of(index, slot), key, index->config.key_size) == 0;
}

/* The link that leads to the key's slot, or the END of its chain. */
static uint32_t *link_to(const struct slot_index *index, const void *key, uint32_t hash)
{
    uint32_t *link = &index->config.links[bucket_of(index, hash)];

    while (*link != END && (*hash_at(index, *link - 1) != hash || !has_key(index, *link - 1, key)))
        link = next_of(index, *link - 1);
    return link;
}

uint32_t slot_index_find_hashed(const struct slot_index *index, const void *key, uint32_t hash)
{
    uint32_t link = *link_to(index, key, hash);
    return link == END ? SLOT_NONE : link - 1;
}

uint32_t slot_index_find(const struct slot_index *index, const void *key)
{
    if (index->n == 0)
        return SLOT_NONE;
    return slot_index_find_hashed(index, key, slot_index_hash(index, key));
}

void slot_index_prefetch_bucket(const struct slot_index *index, uint32_t hash)
{
    __builtin_prefetch(&index->config.links[bucket_of(index, hash)]);
}

void slot_index_prefetch_chain(const struct slot_index *index, uint32_t hash)
{
    uint32_t link = index->config.links[bucket_of(index, hash)];

    __builtin_prefetch(next_of(index, link == END ? 0 : link - 1));
}

void slot_index_prefetch_link(const struct slot_index *index, uint32_t slot)
{
    __builtin_prefetch(next_of(index, slot));
}

void slot_index_prefetch_slot(const struct slot_index *index, uint32_t slot)
{
    __builtin_prefetch(&index->config.links[bucket_of(index, *hash_at(index, slot))]);
}

/* One bucket more: it takes its part of the chain that stood for both until now. */
static void add_bucket(struct slot_index *index)
{
    uint32_t added = index->n_buckets++;
    if (added > index->mask)
        index->mask = 2 * index->mask + 1;

    /* Chains are split in the order of their buckets, so the next ones are known. */
    uint32_t ahead = index->config.links[(added + BUCKETS_AHEAD) & index->mask >> 1];
    __builtin_prefetch(next_of(index, ahead == END ? 0 : ahead - 1));

    uint32_t *link = &index->config.links[added & index->mask >> 1];
    uint32_t *end = &index->config.links[added];
    while (*link != END) {
        uint32_t slot = *link - 1;
        if (bucket_of(index, *hash_at(index, slot)) != added) {
            link = next_of(index, slot);
            continue;
        }
        *link = *next_of(index, slot);
        *end = slot + 1;
        end = next_of(index, slot);
        *end = END;
    }
}

void slot_index_insert_hashed(struct slot_index *index, uint32_t slot, uint32_t hash)
{
    MUST(slot < index->config.slots_max && index->n < index->config.slots_max);
    while (index->n_buckets < (index->n + 1) * SLOT_INDEX_BUCKETS_PER_SLOT)
        add_bucket(index);

    uint32_t *link = link_to(index, key_of(index, slot), hash);
    MUST(*link == END);
    *hash_at(index, slot) = hash;
    *link = slot + 1;
    *next_of(index, slot) = END;
    index->n++;
}

void slot_index_insert(struct slot_index *index, uint32_t slot)
{
    MUST(slot < index->config.slots_max);
    slot_index_insert_hashed(index, slot, slot_index_hash(index, key_of(index, slot)));
}

void slot_index_remove(struct slot_index *index, uint32_t slot)
{
    uint32_t *link = &index->config.links[bucket_of(index, *hash_at(index, slot))];

    while (*link != slot + 1) {
        MUST(*link != END);
        link = next_of(index, *link - 1);
    }
    *link = *next_of(index, slot);
    index->n--;
}
