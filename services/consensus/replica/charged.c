#include "services/consensus/replica/charged.h"

size_t charged_size(void)
{
    return CHARGED_MAX * sizeof(struct charged_bundle) +
           2 * slot_index_links(CHARGED_MAX) * sizeof(uint32_t);
}

void charged_init(struct charged *charged, void *memory, const struct slot_seed *seed)
{
    struct charged_bundle *ring = memory;
    struct slot_index_config config = {
        .seed = *seed,
        .slots_max = CHARGED_MAX,
        .links = (uint32_t *)(void *)(ring + CHARGED_MAX),
        .keys = &ring->id,
        .stride = sizeof(*ring),
        .key_size = sizeof(ring->id),
    };

    *charged = (struct charged){.ring = ring};
    slot_index_init(&charged->ids, &config);
    config.links += slot_index_links(CHARGED_MAX);
    config.keys = &ring->nonce;
    config.key_size = sizeof(ring->nonce);
    slot_index_init(&charged->nonces, &config);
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

bool charged_note(struct charged *charged, const struct bundle_view *bundle, bool is_repeat)
{
    const struct charged_bundle new = {bundle->id, {bundle->body.actor, bundle->body.nonce}};

    /* While the first bundle with a nonce is in the ring, so are all that came after it. */
    if (is_repeat && (slot_index_find(&charged->nonces, &new.nonce) == SLOT_NONE ||
                      slot_index_find(&charged->ids, &new.id) != SLOT_NONE))
        return false;

    uint32_t slot = (uint32_t)(charged->n_noted % CHARGED_MAX);
    struct charged_bundle *place = &charged->ring[slot];
    if (charged->n_noted++ >= CHARGED_MAX) {
        forget(&charged->ids, &place->id, slot);
        forget(&charged->nonces, &place->nonce, slot);
    }
    *place = new;
    remember(&charged->ids, &place->id, slot);
    if (!is_repeat)
        remember(&charged->nonces, &place->nonce, slot);
    return true;
}
