#include "services/consensus/replica/debts.h"

#include <endian.h>

#include "common/pure/base/expiry.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/replica/charged.h"

constexpr int64_t HOUR_US = 3600 * INT64_C(1000000);
/* Times may lie before 0, and the heap's may not. */
constexpr int64_t TIME_BIAS_US = INT64_C(1) << 62;
/* More than anybody can come to owe: a bound for what other nodes tell. */
constexpr int64_t OWED_MAX_US = 24 * 365 * HOUR_US;

struct debts {
    uint64_t bytes_per_hour;
    uint32_t n;              /* places ever used */
    struct slot_index index; /* of `keys` */
    struct expiry paid;      /* when each place owes nothing any more */
    struct charged charged;
    /* By place: the debtor's key. Then, by place, its key before, which blocks under way may still
     * name. Zero: none. */
    struct hash keys[2 * DEBTORS_MAX];
    struct expiry_entry heap[DEBTORS_MAX];
    uint32_t heap_places[DEBTORS_MAX];
};

static size_t links_size(void)
{
    return slot_index_links(2 * DEBTORS_MAX) * sizeof(uint32_t);
}

size_t debts_size(void)
{
    return sizeof(struct debts) + links_size() + charged_size();
}

struct debts *debts_init(void *memory, const struct slot_seed *seed, uint64_t bytes_per_hour)
{
    struct debts *debts = memory;
    const struct slot_index_config config = {
        .seed = *seed,
        .slots_max = 2 * DEBTORS_MAX,
        .links = (uint32_t *)(void *)(debts + 1),
        .keys = debts->keys,
        .stride = sizeof(*debts->keys),
        .key_size = sizeof(*debts->keys),
    };

    debts_set_share(debts, bytes_per_hour);
    slot_index_init(&debts->index, &config);
    debts->paid = (struct expiry){debts->heap, debts->heap_places, debts->keys, 0};
    charged_init(&debts->charged, (uint8_t *)(debts + 1) + links_size(), seed);
    return debts;
}

void debts_set_share(struct debts *debts, uint64_t bytes_per_hour)
{
    MUST(bytes_per_hour > 0);
    debts->bytes_per_hour = bytes_per_hour;
}

uint64_t debts_share(const struct debts *debts)
{
    return debts->bytes_per_hour;
}

static uint32_t find(const struct debts *debts, const struct key *key)
{
    uint32_t slot = slot_index_find(&debts->index, key);

    return slot == SLOT_NONE ? SLOT_NONE : slot % DEBTORS_MAX;
}

static int64_t paid_us(const struct debts *debts, uint32_t place)
{
    return (int64_t)debts->heap[debts->heap_places[place] - 1].when_ms - TIME_BIAS_US;
}

static int64_t owed_us(const struct debts *debts, uint32_t place, int64_t now_us)
{
    return place < debts->n && paid_us(debts, place) > now_us ? paid_us(debts, place) - now_us : 0;
}

/* The signer's own place, else a free one, else that of whoever owes least. A newcomer takes over
 * its debt: keys that take turns owe no less than they should. */
static uint32_t place_of(const struct debts *debts, const struct key *signer, int64_t now_us)
{
    uint32_t own = find(debts, signer), least = debts->heap[0].slot;

    if (own != SLOT_NONE)
        return own;
    return debts->n == DEBTORS_MAX || owed_us(debts, least, now_us) == 0 ? least : debts->n;
}

bool debts_exceed(const struct debts *debts, const struct key *signer, enum debt_limit limit,
                  uint64_t now_ms)
{
    int64_t now_us = (int64_t)now_ms * 1000;

    return owed_us(debts, place_of(debts, signer, now_us), now_us) > limit * HOUR_US;
}

/* nullptr: nobody's. No other slot has the key. */
static void name_slot(struct debts *debts, uint32_t slot, const struct key *key)
{
    if (!hash_is_zero(&debts->keys[slot]))
        slot_index_remove(&debts->index, slot);
    debts->keys[slot] = (struct hash){{0}};
    if (key == nullptr || key_is_zero(key))
        return;
    memcpy(debts->keys[slot].b, key->b, sizeof(key->b));
    slot_index_insert(&debts->index, slot);
}

/* Returns the place. */
static uint32_t add_debt(struct debts *debts, const struct key *signer, int64_t more_us,
                         int64_t now_us)
{
    uint32_t place = place_of(debts, signer, now_us);
    int64_t until_us = now_us + owed_us(debts, place, now_us) + more_us;

    debts->n += place == debts->n;
    if (find(debts, signer) == SLOT_NONE) {
        name_slot(debts, place, signer);
        name_slot(debts, DEBTORS_MAX + place, nullptr);
    }
    expiry_set(&debts->paid, place, (uint64_t)(until_us + TIME_BIAS_US));
    return place;
}

static void charge(struct debts *debts, const struct bundle_view *bundle, int64_t now_us)
{
    uint64_t cost_us = bundle->bytes.size * (uint64_t)HOUR_US / debts->bytes_per_hour;

    (void)add_debt(debts, &bundle->body.actor, (int64_t)cost_us, now_us);
}

/* Did the signer replace its own key? Then that is the last event that was applied: all after it
 * are rejected. A signer that replaces another's key could as well grant to a new one, and the old
 * key remains an actor: it keeps its debt. */
static bool find_next_key(const struct bundle_view *bundle, const uint8_t *codes,
                          struct key *ret_key)
{
    struct span bytes, last = {nullptr, 0};
    struct wire_event event;
    UNCLEARED union event_payload payload;
    size_t cursor = 0;

    for (uint32_t i = 0; blobs_next(&bundle->events, &cursor, &bytes); i++)
        if (codes[i] == OUTCOME_APPLIED)
            last = bytes;
    if (last.size == 0 || wire_decode_as(WIRE_event, last, &event) != WIRE_OK ||
        event_type_of(event.type) != EVENT_KeyRotated ||
        event_payload_decode(EVENT_KeyRotated, event.payload, &payload).verdict != PAYLOAD_OK)
        return false;
    const struct key *old = &payload.KeyRotated.old_key;
    if (!key_is_zero(old) && !key_eq(old, &bundle->body.actor))
        return false;
    *ret_key = payload.KeyRotated.new_key;
    return true;
}

/* Frees the key's place, if it has one. Returns the time that it still had to pay. */
static int64_t take_debt(struct debts *debts, const struct key *key, int64_t now_us)
{
    uint32_t place = find(debts, key);
    if (place == SLOT_NONE)
        return 0;

    int64_t taken_us = owed_us(debts, place, now_us);
    name_slot(debts, place, nullptr);
    name_slot(debts, DEBTORS_MAX + place, nullptr);
    expiry_set(&debts->paid, place, 0);
    return taken_us;
}

/* One place for both keys, with all that they owe and `more_us`. */
static void join_debts(struct debts *debts, const struct key *actor, const struct key *former,
                       int64_t more_us, int64_t now_us)
{
    more_us += take_debt(debts, former, now_us);
    more_us += take_debt(debts, actor, now_us);
    uint32_t place = add_debt(debts, actor, more_us < OWED_MAX_US ? more_us : OWED_MAX_US, now_us);
    if (!key_eq(actor, former))
        name_slot(debts, DEBTORS_MAX + place, former);
}

/* The debt moves and is not copied: else one actor could fill all places with it. */
static void follow_rotation(struct debts *debts, const struct bundle_view *bundle,
                            const uint8_t *codes, int64_t now_us)
{
    struct key next;

    if (find_next_key(bundle, codes, &next))
        join_debts(debts, &next, &bundle->body.actor, 0, now_us);
}

struct debts_repeats debts_charge(struct debts *debts, const struct debts_block *block)
{
    const uint8_t *code = block->codes.data;
    struct debts_repeats repeats = {.bundles = 0};

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        if (charged_note(&debts->charged, &block->bundles[i], *code == OUTCOME_REPLAYED)) {
            charge(debts, &block->bundles[i], block->made_ms * 1000);
            follow_rotation(debts, &block->bundles[i], code, block->made_ms * 1000);
        } else {
            repeats.bundles++;
            repeats.bytes += block->bundles[i].bytes.size;
        }
        code += block->bundles[i].events.n;
    }
    return repeats;
}

void debts_forgive(struct debts *debts)
{
    for (uint32_t place = 0; place < debts->n; place++)
        expiry_set(&debts->paid, place, 0);
}

/* ---- saving and restoring ---- */

void debt_item_encode(const struct debt_item *item, uint8_t ret_bytes[DEBT_ITEM_BYTES])
{
    uint64_t owed = htobe64(item->owed_us);

    memcpy(ret_bytes, item->actor.b, sizeof(struct key));
    memcpy(ret_bytes + sizeof(struct key), item->former.b, sizeof(struct key));
    memcpy(ret_bytes + 2 * sizeof(struct key), &owed, sizeof(owed));
}

struct debt_item debt_item_decode(const uint8_t *bytes)
{
    struct debt_item item;

    memcpy(item.actor.b, bytes, sizeof(struct key));
    memcpy(item.former.b, bytes + sizeof(struct key), sizeof(struct key));
    memcpy(&item.owed_us, bytes + 2 * sizeof(struct key), sizeof(item.owed_us));
    item.owed_us = be64toh(item.owed_us);
    return item;
}

bool debts_next(const struct debts *debts, int64_t now_ms, uint32_t *cursor,
                struct debt_item *ret_item)
{
    while (*cursor < debts->n) {
        uint32_t place = (*cursor)++;
        const struct hash *actor = &debts->keys[place], *former = &debts->keys[DEBTORS_MAX + place];
        int64_t left_us = owed_us(debts, place, now_ms * 1000);
        if (left_us == 0)
            continue;
        memcpy(ret_item->actor.b, actor->b, sizeof(actor->b));
        memcpy(ret_item->former.b, (hash_is_zero(former) ? actor : former)->b, sizeof(actor->b));
        ret_item->owed_us = (uint64_t)left_us;
        return true;
    }
    return false;
}

void debts_add(struct debts *debts, const struct debt_item *item, int64_t now_ms)
{
    int64_t more_us = item->owed_us < OWED_MAX_US ? (int64_t)item->owed_us : OWED_MAX_US;

    join_debts(debts, &item->actor, &item->former, more_us, now_ms * 1000);
}
