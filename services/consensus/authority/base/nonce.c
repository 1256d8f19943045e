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
    list->weight += from->weight;
    from->weight = 0;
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

static bool lasts(const struct nonces *nonces, uint64_t expiry_height)
{
    return nonces->lasting_from != 0 && expiry_height >= nonces->lasting_from &&
           expiry_height % bundle_request_stride(nonces->heights_max) == 0;
}

static uint64_t expiry_of(const struct nonces *nonces, const struct nonce_use *use)
{
    return nonces->height + (uint64_t)(int32_t)(use->expiry_height - (uint32_t)nonces->height);
}

static bool is_in_use(const struct nonces *nonces, uint32_t slot, uint64_t height)
{
    return slot != SLOT_NONE && (!expires_before(&nonces->uses[slot], height) ||
                                 lasts(nonces, expiry_of(nonces, &nonces->uses[slot])));
}

bool nonce_is_used(const struct nonces *nonces, struct nonce_pair pair, uint64_t height)
{
    return is_in_use(nonces, slot_index_find(&nonces->index, &pair), height);
}

uint64_t nonce_first_height(const struct nonces *nonces, struct nonce_pair pair)
{
    uint32_t slot = slot_index_find(&nonces->index, &pair);
    return is_in_use(nonces, slot, nonces->height) ? nonces->uses[slot].first_height : 0;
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
    at_height(nonces, expiry_height)->weight += lasts(nonces, expiry_height);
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

/* ---- uses that last ---- */

void nonces_begin_lasting(struct nonces *nonces)
{
    /* The uses of older rules have no weight, so the limit could not count them. */
    nonces->lasting_from = nonces->height + 1 + (nonces->height > 0 ? nonces->heights_max : 0);
}

static void end_oldest_minute(struct nonces *nonces)
{
    move_all(nonces, &nonces->expired, &nonces->minutes[0].list);
    nonces->lasting_from = nonces->minutes[0].last_height + 1;
    memmove(nonces->minutes, nonces->minutes + 1, --nonces->n_minutes * sizeof(nonces->minutes[0]));
}

static uint64_t lasting_weight(const struct nonces *nonces)
{
    uint64_t weight = 0;

    for (uint32_t i = 0; i < nonces->n_minutes; i++)
        weight += nonces->minutes[i].list.weight;
    return weight;
}

static void pass_time(struct nonces *nonces, uint64_t minute)
{
    /* After block time has gone back, the hour of those from the future counts from now. */
    while (nonces->n_minutes > 0 && nonces->minutes[nonces->n_minutes - 1].number > minute) {
        struct nonce_minute *last = &nonces->minutes[nonces->n_minutes - 1];
        last->number = minute;
        if (nonces->n_minutes > 1 && last[-1].number >= minute) {
            move_all(nonces, &last[-1].list, &last->list);
            last[-1].last_height = last->last_height;
            nonces->n_minutes--;
        }
    }
    while (nonces->n_minutes > 0 && nonces->minutes[0].number + NONCE_LASTING_MINUTES < minute)
        end_oldest_minute(nonces);
}

static void let_last(struct nonces *nonces, struct nonce_list *list, uint64_t minute)
{
    if (nonces->n_minutes == 0 || nonces->minutes[nonces->n_minutes - 1].number != minute)
        nonces->minutes[nonces->n_minutes++] = (struct nonce_minute){.number = minute};
    move_all(nonces, &nonces->minutes[nonces->n_minutes - 1].list, list);
    nonces->minutes[nonces->n_minutes - 1].last_height = nonces->height;
    while (lasting_weight(nonces) > nonces_lasting_max(nonces->heights_max))
        end_oldest_minute(nonces);
}

void nonces_advance(struct nonces *nonces, uint64_t time_ms)
{
    struct nonce_list *expiring = at_height(nonces, nonces->height);

    pass_time(nonces, time_ms / NONCE_MINUTE_MS);
    if (lasts(nonces, nonces->height))
        let_last(nonces, expiring, time_ms / NONCE_MINUTE_MS);
    else
        move_all(nonces, &nonces->expired, expiring);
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

static void lasting_use_codec(struct codec *codec, const struct nonces *nonces,
                              struct nonce_use *use)
{
    uint64_t expiry_height = expiry_of(nonces, use);

    codec_u64(codec, &expiry_height);
    codec_u64(codec, &use->first_height);
    codec_bytes(codec, &use->actor, sizeof(use->actor));
    codec_u64(codec, &use->nonce);
    (void)codec_expect(codec, expiry_height < nonces->height && lasts(nonces, expiry_height),
                       "a nonce cannot last");
    use->expiry_height = (uint32_t)expiry_height;
}

/* A use has left the index if a repeat has replaced it. */
static void save_minute(struct codec *codec, const struct nonces *nonces,
                        const struct nonce_list *list)
{
    for (uint32_t i = 0, slot = list->first; i < list->n; i++, slot = nonces->uses[slot].next) {
        struct nonce_use use = nonces->uses[slot];
        if (slot_index_find(&nonces->index, &use) != slot)
            continue;
        codec_bool(codec, &(bool){true});
        lasting_use_codec(codec, nonces, &use);
    }
    codec_bool(codec, &(bool){false});
}

static void load_minute(struct codec *codec, struct nonces *nonces, struct nonce_list *list)
{
    bool has_more = false;

    for (codec_bool(codec, &has_more); has_more; codec_bool(codec, &has_more)) {
        struct nonce_use use = {.nonce = 0};
        lasting_use_codec(codec, nonces, &use);
        if (!codec_expect(codec,
                          list->n < list->weight &&
                              nonces->n_touched < nonces_capacity(nonces->heights_max) &&
                              slot_index_find(&nonces->index, &use) == SLOT_NONE,
                          "its lasting nonces are repeated or too many"))
            return;
        const uint32_t slot = new_slot(nonces);
        nonces->uses[slot] = use;
        slot_index_insert(&nonces->index, slot);
        append(nonces, list, slot);
    }
}

static void lasting_codec(struct codec *codec, struct nonces *nonces)
{
    codec_u64(codec, &nonces->lasting_from);
    for (uint64_t height = nonces->height; height <= nonces->height + nonces->heights_max; height++)
        if (lasts(nonces, height))
            codec_count(codec, &at_height(nonces, height)->weight,
                        nonces_capacity(nonces->heights_max));
    codec_count(codec, &nonces->n_minutes, N_ELEMENTS(nonces->minutes));
    for (uint32_t i = 0; i < nonces->n_minutes; i++) {
        struct nonce_minute *minute = &nonces->minutes[i];
        codec_u64(codec, &minute->number);
        codec_u64(codec, &minute->last_height);
        codec_count(codec, &minute->list.weight, nonces_lasting_max(nonces->heights_max));
        (void)codec_expect(codec, i == 0 || minute->number > minute[-1].number,
                           "its lasting nonces are out of order");
        if (codec_loads(codec))
            load_minute(codec, nonces, &minute->list);
        else
            save_minute(codec, nonces, &minute->list);
    }
}

void nonces_codec(struct codec *codec, struct nonces *nonces, bool has_lasting)
{
    codec_u64(codec, &nonces->height);
    if (codec_loads(codec))
        load_uses(codec, nonces);
    else
        save_uses(codec, nonces);
    if (has_lasting)
        lasting_codec(codec, nonces);
}
