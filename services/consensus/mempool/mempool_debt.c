/* What each signer has put into the ledger, until time has paid it off. All of it follows from the
 * blocks, so that validators agree, whichever of them was away or started anew. */
#include "services/consensus/mempool/mempool_state.h"

#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"

#define HOUR_US (3600 * INT64_C(1000000))

/* By so many hours a signer may be ahead of its share. Clients are refused first. What an honest
 * validator took from a client, all others have to take: else it would wait there, and the leader
 * would be blamed. So they refuse one another's bundles much later, and before anybody does, all
 * give up what still waits. */
#define AHEAD_CLIENT_HOURS 4u
#define AHEAD_WAITING_HOURS 6u
#define AHEAD_PEER_HOURS 8u

static bool is_owed_by(const struct mempool_debt *debt, const struct key *key)
{
    return key_eq(&debt->actor, key) || key_eq(&debt->former, key);
}

/* The signer's own place, else a free one, else that of whoever owes least. A newcomer takes over
 * its debt: keys that take turns owe no less than they should. */
static uint32_t place_of(const struct mempool *pool, const struct key *actor, int64_t now_us)
{
    uint32_t least = 0;

    for (uint32_t i = 0; i < pool->n_debts; i++) {
        if (is_owed_by(&pool->debts[i], actor))
            return i;
        if (pool->debts[i].paid_us < pool->debts[least].paid_us)
            least = i;
    }
    bool is_free = pool->debts[least].paid_us <= now_us;
    return is_free || pool->n_debts == MEMPOOL_DEBTORS_MAX ? least : pool->n_debts;
}

static bool is_ahead(const struct mempool *pool, const struct key *actor, uint64_t now_ms,
                     uint32_t hours)
{
    int64_t now_us = (int64_t)now_ms * 1000;

    return pool->debts[place_of(pool, actor, now_us)].paid_us > now_us + hours * HOUR_US;
}

bool mempool_has_ledger_share(const struct mempool *pool, const struct mempool_item *item)
{
    uint32_t hours = item->is_from_peer ? AHEAD_PEER_HOURS : AHEAD_CLIENT_HOURS;

    return item->is_config || !is_ahead(pool, &item->actor, item->received_ms, hours);
}

bool mempool_is_overdrawn(const struct mempool *pool, const struct hash *id, uint64_t now_ms)
{
    struct mempool_item item;

    return mempool_look(pool, id, &item) &&
           is_ahead(pool, &item.actor, now_ms, AHEAD_WAITING_HOURS);
}

bool mempool_refuses_signer(const struct mempool *pool, const struct key *signer, uint64_t now_ms)
{
    return is_ahead(pool, signer, now_ms, AHEAD_PEER_HOURS);
}

static void charge(struct mempool *pool, const struct bundle_view *bundle, int64_t now_us)
{
    uint32_t place = place_of(pool, &bundle->body.actor, now_us);
    struct mempool_debt *debt = &pool->debts[place];
    uint64_t hour_bytes = pool->limits.actor_ledger_bytes;

    if (place == pool->n_debts) {
        pool->n_debts++;
        *debt = (struct mempool_debt){bundle->body.actor, bundle->body.actor, now_us};
    }
    if (!is_owed_by(debt, &bundle->body.actor))
        debt->actor = debt->former = bundle->body.actor;
    debt->paid_us = (debt->paid_us > now_us ? debt->paid_us : now_us) +
                    (int64_t)(bundle->bytes.size * (uint64_t)HOUR_US / hour_bytes);
}

/* Did the signer replace its own key? Then that is the last event that was applied: all after it
 * are rejected. Who replaces another's key could as well grant to a new one, and the old key
 * remains an actor: it keeps its debt. */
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
static int64_t take_debt(struct mempool *pool, const struct key *key, int64_t now_us)
{
    uint32_t place = place_of(pool, key, now_us);
    struct mempool_debt *debt = &pool->debts[place];

    if (place == pool->n_debts || !is_owed_by(debt, key))
        return 0;
    int64_t owed_us = debt->paid_us > now_us ? debt->paid_us - now_us : 0;
    *debt = pool->debts[--pool->n_debts];
    pool->debts[pool->n_debts] = (struct mempool_debt){.paid_us = 0};
    return owed_us;
}

/* The debt moves and is not copied: else one actor could fill all places with it. */
static void follow_rotation(struct mempool *pool, const struct bundle_view *bundle,
                            const uint8_t *codes, int64_t now_us)
{
    struct key next;

    if (!find_next_key(bundle, codes, &next))
        return;
    int64_t owed_us = take_debt(pool, &bundle->body.actor, now_us);
    owed_us += take_debt(pool, &next, now_us);
    MUST(pool->n_debts < MEMPOOL_DEBTORS_MAX); /* the signer was charged, so it had a place */
    pool->debts[pool->n_debts++] =
        (struct mempool_debt){next, bundle->body.actor, now_us + owed_us};
}

struct mempool_size mempool_charge(struct mempool *pool, const struct mempool_charge *block)
{
    const uint8_t *code = block->codes.data;
    struct mempool_size repeats = {.bundles = 0};

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        if (mempool_charged_note(&pool->charged, &block->bundles[i], *code == OUTCOME_REPLAYED)) {
            charge(pool, &block->bundles[i], block->at_ms * 1000);
            follow_rotation(pool, &block->bundles[i], code, block->at_ms * 1000);
        } else {
            repeats.bundles++;
            repeats.bytes += block->bundles[i].bytes.size;
        }
        code += block->bundles[i].events.n;
    }
    return repeats;
}
