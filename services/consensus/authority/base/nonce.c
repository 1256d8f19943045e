#include "services/consensus/authority/base/nonce.h"

#include "common/pure/base/must.h"

/* More than one block can use, so that expired uses never pile up. */
#define FREED_PER_BLOCK (2u * BLOCK_BUNDLES_MAX)

static_assert(offsetof(struct nonce_use, actor) == offsetof(struct nonce_pair, actor) &&
                  NONCE_PAIR_BYTES == sizeof(struct nonce_pair),
              "a use begins with its pair, without a gap");

/* ---- lists of uses ---- */

static void append(struct nonces *nonces, struct nonce_list *list, uint32_t slot)
{
    if (list->n++ == 0)
        list->first = slot;
    else
        nonces->uses[list->last].next = slot;
    list->last = slot;
}

static uint32_t take_first(struct nonces *nonces, struct nonce_list *list)
{
    uint32_t slot = list->first;

    MUST(list->n > 0);
    list->first = nonces->uses[slot].next;
    list->n--;
    return slot;
}

/* All of `from` behind `list`, at once. */
static void move_all(struct nonces *nonces, struct nonce_list *list, struct nonce_list *from)
{
    if (from->n == 0)
        return;
    if (list->n == 0)
        list->first = from->first;
    else
        nonces->uses[list->last].next = from->first;
    list->last = from->last;
    list->n += from->n;
    *from = (struct nonce_list){0};
}

static uint32_t new_slot(struct nonces *nonces)
{
    if (nonces->free.n > 0)
        return take_first(nonces, &nonces->free);
    MUST(nonces->n_touched < nonces_capacity(nonces->heights_max));
    return nonces->n_touched++;
}

/* ---- uses ---- */

static struct nonce_list *at_height(const struct nonces *nonces, uint64_t expiry_height)
{
    return &nonces->heights[expiry_height % (nonces->heights_max + 1u)];
}

static bool expires_before(const struct nonce_use *use, uint64_t height)
{
    return (int32_t)(use->expiry_height - (uint32_t)height) < 0;
}

bool nonce_is_used(const struct nonces *nonces, struct nonce_pair pair, uint64_t height)
{
    uint32_t slot = slot_index_find(&nonces->index, &pair);
    return slot != SLOT_NONE && !expires_before(&nonces->uses[slot], height);
}

uint64_t nonce_first_height(const struct nonces *nonces, struct nonce_pair pair)
{
    uint32_t slot = slot_index_find(&nonces->index, &pair);
    bool is_used = slot != SLOT_NONE && !expires_before(&nonces->uses[slot], nonces->height);
    return is_used ? nonces->uses[slot].first_height : 0;
}

void nonce_use(struct nonces *nonces, const struct nonce_bundle *bundle)
{
    uint64_t expiry_height = bundle->expiry_height;
    MUST(expiry_height >= nonces->height && expiry_height - nonces->height <= nonces->heights_max);

    /* The index knows the use that expires last; an earlier one stays in its list only. */
    struct nonce_pair pair = nonce_pair_of(&bundle->actor, bundle->nonce);
    uint32_t earlier = slot_index_find(&nonces->index, &pair);
    uint64_t first_height = nonce_first_height(nonces, pair);
    if (earlier != SLOT_NONE) {
        if (!expires_before(&nonces->uses[earlier], expiry_height))
            return;
        slot_index_remove(&nonces->index, earlier);
    }

    uint32_t slot = new_slot(nonces);
    nonces->uses[slot] = (struct nonce_use){
        .nonce = pair.nonce,
        .actor = pair.actor,
        .expiry_height = (uint32_t)expiry_height,
        .first_height = first_height != 0 ? first_height : nonces->height,
    };
    slot_index_insert(&nonces->index, slot);

    append(nonces, at_height(nonces, expiry_height), slot);
}

static void free_some(struct nonces *nonces)
{
    for (uint32_t i = 0; i < FREED_PER_BLOCK && nonces->expired.n > 0; i++) {
        uint32_t slot = take_first(nonces, &nonces->expired);
        if (slot_index_find(&nonces->index, &nonces->uses[slot]) == slot)
            slot_index_remove(&nonces->index, slot);
        append(nonces, &nonces->free, slot);
    }
}

void nonces_advance(struct nonces *nonces)
{
    move_all(nonces, &nonces->expired, at_height(nonces, nonces->height));
    nonces->height++;
    free_some(nonces);
}

/* ---- saving and loading ---- */

/* Heights are written as their distance from the newest block's. */
static void use_codec(struct codec *codec, const struct nonces *nonces, struct nonce_use *use)
{
    uint32_t ahead = use->expiry_height - (uint32_t)nonces->height;
    uint64_t age = nonces->height - use->first_height;

    codec_count(codec, &ahead, nonces->heights_max);
    codec_u64(codec, &age);
    codec_bytes(codec, &use->actor, sizeof(use->actor));
    codec_u64(codec, &use->nonce);
    (void)codec_expect(codec, age < nonces->height, "a nonce was used before the first block");
    use->expiry_height = (uint32_t)nonces->height + ahead;
    use->first_height = nonces->height - age;
}

static void save_uses(struct codec *codec, const struct nonces *nonces)
{
    for (uint32_t ahead = 0; ahead <= nonces->heights_max; ahead++) {
        const struct nonce_list *list = at_height(nonces, nonces->height + ahead);
        for (uint32_t i = 0, slot = list->first; i < list->n; i++) {
            struct nonce_use use = nonces->uses[slot];
            if (slot_index_find(&nonces->index, &use) == slot) {
                codec_bool(codec, &(bool){true});
                use_codec(codec, nonces, &use);
            }
            slot = use.next;
        }
    }
    codec_bool(codec, &(bool){false});
}

static void load_uses(struct codec *codec, struct nonces *nonces)
{
    uint32_t least_ahead = 0;
    bool has_more = false;

    for (codec_bool(codec, &has_more); has_more; codec_bool(codec, &has_more)) {
        struct nonce_use use = {.nonce = 0};
        use_codec(codec, nonces, &use);
        uint32_t ahead = use.expiry_height - (uint32_t)nonces->height;
        if (!codec_expect(codec,
                          ahead >= least_ahead &&
                              nonces->n_touched < nonces_capacity(nonces->heights_max) &&
                              slot_index_find(&nonces->index, &use) == SLOT_NONE,
                          "its nonces are repeated, out of order or too many"))
            return;
        least_ahead = ahead;
        uint32_t slot = new_slot(nonces);
        nonces->uses[slot] = use;
        slot_index_insert(&nonces->index, slot);
        append(nonces, at_height(nonces, nonces->height + ahead), slot);
    }
}

void nonces_codec(struct codec *codec, struct nonces *nonces)
{
    codec_u64(codec, &nonces->height);
    if (codec_loads(codec))
        load_uses(codec, nonces);
    else
        save_uses(codec, nonces);
}
