#include "services/consensus/replica/debts.h"

#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/replica/charged.h"

#define HOUR_US (3600 * INT64_C(1000000))

struct debt {
    struct key actor;
    struct key former; /* its key before, which blocks under way may still name; else `actor` */
    int64_t paid_us;   /* when nothing is owed any more */
};

struct debts {
    uint64_t bytes_per_hour;
    uint32_t n;
    struct debt list[DEBTORS_MAX];
    struct charged charged;
};

size_t debts_size(void)
{
    return sizeof(struct debts) + charged_size();
}

struct debts *debts_init(void *memory, const struct slot_seed *seed, uint64_t bytes_per_hour)
{
    struct debts *debts = memory;

    debts_set_share(debts, bytes_per_hour);
    charged_init(&debts->charged, debts + 1, seed);
    return debts;
}

void debts_set_share(struct debts *debts, uint64_t bytes_per_hour)
{
    MUST(bytes_per_hour > 0);
    debts->bytes_per_hour = bytes_per_hour;
}

static bool is_owed_by(const struct debt *debt, const struct key *key)
{
    return key_eq(&debt->actor, key) || key_eq(&debt->former, key);
}

/* The signer's own place, else a free one, else that of whoever owes least. A newcomer takes over
 * its debt: keys that take turns owe no less than they should. */
static uint32_t place_of(const struct debts *debts, const struct key *actor, int64_t now_us)
{
    uint32_t least = 0;

    for (uint32_t i = 0; i < debts->n; i++) {
        if (is_owed_by(&debts->list[i], actor))
            return i;
        if (debts->list[i].paid_us < debts->list[least].paid_us)
            least = i;
    }
    bool is_free = debts->list[least].paid_us <= now_us;
    return is_free || debts->n == DEBTORS_MAX ? least : debts->n;
}

bool debts_exceed(const struct debts *debts, const struct key *signer, enum debt_limit limit,
                  uint64_t now_ms)
{
    int64_t now_us = (int64_t)now_ms * 1000;

    return debts->list[place_of(debts, signer, now_us)].paid_us > now_us + limit * HOUR_US;
}

static void charge(struct debts *debts, const struct bundle_view *bundle, int64_t now_us)
{
    uint32_t place = place_of(debts, &bundle->body.actor, now_us);
    struct debt *debt = &debts->list[place];
    uint64_t hour_bytes = debts->bytes_per_hour;

    if (place == debts->n) {
        debts->n++;
        *debt = (struct debt){bundle->body.actor, bundle->body.actor, now_us};
    }
    if (!is_owed_by(debt, &bundle->body.actor))
        debt->actor = debt->former = bundle->body.actor;
    debt->paid_us = (debt->paid_us > now_us ? debt->paid_us : now_us) +
                    (int64_t)(bundle->bytes.size * (uint64_t)HOUR_US / hour_bytes);
}

/* Did the signer replace its own key? Then that is the last event that was applied: all after it
 * are rejected. A signer that replaces another's key could as well grant to a new one, and the old
 * key remains an actor: it keeps its debt. */
static bool find_next_key(const struct bundle_view *bundle, const uint8_t *codes,
                          struct key *ret_key)
{
    struct span bytes, last = {NULL, 0};
    struct wire_event event;
    union event_payload payload;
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
    uint32_t place = place_of(debts, key, now_us);
    struct debt *debt = &debts->list[place];

    if (place == debts->n || !is_owed_by(debt, key))
        return 0;
    int64_t owed_us = debt->paid_us > now_us ? debt->paid_us - now_us : 0;
    *debt = debts->list[--debts->n];
    debts->list[debts->n] = (struct debt){.paid_us = 0};
    return owed_us;
}

/* The debt moves and is not copied: else one actor could fill all places with it. */
static void follow_rotation(struct debts *debts, const struct bundle_view *bundle,
                            const uint8_t *codes, int64_t now_us)
{
    struct key next;

    if (!find_next_key(bundle, codes, &next))
        return;
    int64_t owed_us = take_debt(debts, &bundle->body.actor, now_us);
    owed_us += take_debt(debts, &next, now_us);
    MUST(debts->n < DEBTORS_MAX); /* the signer was charged, so it had a place */
    debts->list[debts->n++] = (struct debt){next, bundle->body.actor, now_us + owed_us};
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
