#include "services/consensus/mempool/mempool_charged.h"

#include "common/platform/os/mem.h"

static void init_index(struct slot_index *index, const struct slot_seed *seed, const void *keys,
                       size_t key_size)
{
    const struct slot_index_config config = {
        .seed = *seed,
        .slots_max = MEMPOOL_CHARGED_MAX,
        .links = mem_new(slot_index_links(MEMPOOL_CHARGED_MAX), sizeof(uint32_t)),
        .keys = keys,
        .stride = sizeof(struct mempool_charged_bundle),
        .key_size = key_size,
    };
    slot_index_init(index, &config);
}

void mempool_charged_init(struct mempool_charged *charged, const struct slot_seed *seed)
{
    struct mempool_charged_bundle *ring = mem_new(MEMPOOL_CHARGED_MAX, sizeof(*ring));

    *charged = (struct mempool_charged){.ring = ring};
    init_index(&charged->ids, seed, &ring->id, sizeof(ring->id));
    init_index(&charged->nonces, seed, &ring->nonce, sizeof(ring->nonce));
}

void mempool_charged_release(struct mempool_charged *charged)
{
    free(charged->ids.config.links);
    free(charged->nonces.config.links);
    free(charged->ring);
    charged->ring = NULL;
}

static void forget(struct slot_index *index, const void *key, uint32_t slot)
{
    if (slot_index_find(index, key) == slot)
        slot_index_remove(index, slot);
}

/* A nonce may be used anew when its bundles have expired: then the newer use counts. */
static void remember(struct slot_index *index, const void *key, uint32_t slot)
{
    uint32_t earlier = slot_index_find(index, key);

    if (earlier != SLOT_NONE)
        slot_index_remove(index, earlier);
    slot_index_insert(index, slot);
}

bool mempool_charged_note(struct mempool_charged *charged, const struct bundle_view *bundle,
                          bool is_repeat)
{
    const struct mempool_charged_bundle new = {bundle->id,
                                               {bundle->body.actor, bundle->body.nonce}};

    /* While the first bundle with a nonce is in the ring, so are all that came after it. */
    if (is_repeat && (slot_index_find(&charged->nonces, &new.nonce) == SLOT_NONE ||
                      slot_index_find(&charged->ids, &new.id) != SLOT_NONE))
        return false;

    uint32_t slot = (uint32_t)(charged->n_noted % MEMPOOL_CHARGED_MAX);
    struct mempool_charged_bundle *place = &charged->ring[slot];
    if (charged->n_noted++ >= MEMPOOL_CHARGED_MAX) {
        forget(&charged->ids, &place->id, slot);
        forget(&charged->nonces, &place->nonce, slot);
    }
    *place = new;
    remember(&charged->ids, &place->id, slot);
    if (!is_repeat)
        remember(&charged->nonces, &place->nonce, slot);
    return true;
}
