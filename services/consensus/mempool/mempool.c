#include "services/consensus/mempool/mempool_state.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/refusal.h"

/* ---- life ---- */

struct mempool_limits mempool_limits_default(void)
{
    return (struct mempool_limits){
        .bundles_max = MEMPOOL_BUNDLES_MAX,
        .bytes_max = MEMPOOL_BYTES_MAX,
        .client_bundles_max = MEMPOOL_BUNDLES_MAX / 8,
        .client_bytes_max = MEMPOOL_BYTES_MAX / 8,
        .part_bundles_max = MEMPOOL_BUNDLES_MAX / 4,
        .part_bytes_max = MEMPOOL_BYTES_MAX / 4,
        .actor_bundles_max = MEMPOOL_BUNDLES_MAX / 8,
        .actor_bytes_max = MEMPOOL_BYTES_MAX / 8,
        .offered_bundles_max = 2 * BLOCK_BUNDLES_MAX,
        .offered_bytes_max = BLOCK_BYTES_MAX,
        .small_bytes_max = 2 * KIB,
        .expiry_heights_max = BUNDLE_EXPIRY_HEIGHTS_MAX,
    };
}

void mempool_set_debts(struct mempool *pool, const struct debts *debts)
{
    pool->debts = debts;
}

struct mempool *mempool_new(const struct mempool_limits *limits, const struct debts *debts,
                            const struct slot_seed *seed)
{
    MUST(limits->bundles_max > 0 && limits->bundles_max <= MEMPOOL_BUNDLES_MAX);
    MUST(limits->bytes_max <= MEMPOOL_BYTES_MAX);
    MUST(limits->expiry_heights_max <= BUNDLE_EXPIRY_HEIGHTS_MAX);

    struct mempool *pool = mem_new(1, sizeof(*pool));
    pool->limits = *limits;
    pool->committed_max = limits->bundles_max;
    /* Whatever is here and in no block is within the limits (see mempool_settle); blocks list the
     * rest. One more is remembered while the oldest makes room. */
    uint32_t live_max = limits->bundles_max + MEMPOOL_BLOCKS_MAX * BLOCK_BUNDLES_MAX;
    uint32_t n_entries = live_max + pool->committed_max + 1;
    pool->entries_max = n_entries;
    pool->entries = mem_new(n_entries, sizeof(*pool->entries));
    pool->order = mem_new(n_entries, sizeof(*pool->order));
    pool->wheel_links = mem_new(n_entries, sizeof(*pool->wheel_links));
    pool->listed = mem_new(MEMPOOL_BLOCKS_MAX * BLOCK_BUNDLES_MAX, sizeof(*pool->listed));
    pool->free = SLOT_NONE;
    const struct slot_index_config index = {
        .seed = *seed,
        .slots_max = n_entries,
        .links = mem_new(slot_index_links(n_entries), sizeof(uint32_t)),
        .keys = &pool->entries[0].id,
        .stride = sizeof(*pool->entries),
        .key_size = sizeof(struct hash),
    };
    slot_index_init(&pool->index, &index);
    pool->last_id = mem_new(1, sizeof(*pool->last_id));
    pool->last_id->hash = slot_index_hash(&pool->index, &pool->last_id->id);
    mempool_shares_init(&pool->origins, live_max, seed);
    mempool_shares_init(&pool->actors, live_max, seed);
    mempool_shares_init(&pool->tenants, live_max, seed);
    pool->debts = debts;
    pool->held_back = mem_new(live_max, sizeof(*pool->held_back));
    pool->turns.of_keys = mem_new(live_max, sizeof(*pool->turns.of_keys));
    pool->turns.of_tenants = mem_new(live_max, sizeof(*pool->turns.of_tenants));
    pool->turns.queue.requests = mem_new(live_max, sizeof(struct fair_request));
    pool->turns.queue.sorted = mem_new(live_max, sizeof(struct fair_request *));

    pool->live = pool->committed = SLOT_NONE;
    pool->first_unsent = SLOT_NONE;
    for (uint32_t i = 0; i < WHEEL_BUCKETS; i++)
        pool->wheel[i] = SLOT_NONE;
    return pool;
}

void mempool_set_shares(struct mempool *pool, const struct mempool_limits *limits)
{
    uint32_t bundles_max = pool->limits.bundles_max;
    uint64_t bytes_max = pool->limits.bytes_max;
    uint64_t expiry_heights_max = pool->limits.expiry_heights_max;

    pool->limits = *limits;
    pool->limits.bundles_max = bundles_max;
    pool->limits.bytes_max = bytes_max;
    pool->limits.expiry_heights_max = expiry_heights_max;
}

void mempool_destroy(struct mempool **pool)
{
    struct mempool *it = *pool;
    if (it == nullptr)
        return;
    *pool = nullptr;
    for (uint32_t at = it->live; at != SLOT_NONE; at = mempool_next_live(it, at))
        body_unref(&it->entries[at].body);
    mempool_shares_release(&it->origins);
    mempool_shares_release(&it->actors);
    mempool_shares_release(&it->tenants);
    free(it->index.config.links);
    free(it->last_id);
    free(it->listed);
    free(it->held_back);
    free(it->turns.of_keys);
    free(it->turns.of_tenants);
    free(it->turns.queue.requests);
    free(it->turns.queue.sorted);
    free(it->order);
    free(it->wheel_links);
    free(it->entries);
    free(it);
}

/* An entry that no block lists any more has to fit the limits like a new one: else a
 * faulty leader could fill the pool through blocks that never commit. */
void mempool_settle(struct mempool *pool, uint32_t slot)
{
    struct mempool_entry *entry = &pool->entries[slot];
    if (entry->held != 0)
        return;
    if (entry->state == ENTRY_WANTED) {
        pool->n_wanted--;
        mempool_entry_free(pool, slot);
        return;
    }
    if (entry->state != ENTRY_LIVE)
        return;
    if (entry->is_committed) {
        mempool_remember(pool, slot);
        return;
    }
    if (mempool_may_stay(pool, entry))
        return;
    mempool_entry_empty(pool, slot);
    mempool_entry_free(pool, slot);
}

/* ---- adding and looking ---- */

const char *mempool_verdict_text(enum mempool_verdict verdict)
{
    switch (verdict) {
    case MEMPOOL_ADDED:
        return "added";
    case MEMPOOL_DUPLICATE:
        return "already waiting";
    case MEMPOOL_COMMITTED:
        return "already committed";
    case MEMPOOL_EXPIRED:
        return REFUSAL_EXPIRY_TEXT "has passed";
    case MEMPOOL_EXPIRY_TOO_FAR:
        return REFUSAL_EXPIRY_TEXT "is too far ahead";
    case MEMPOOL_BUSY_BUNDLES:
        return "too many bundles are waiting";
    case MEMPOOL_BUSY_BYTES:
        return "too many bytes are waiting";
    case MEMPOOL_BUSY_CLIENTS:
        return "too much from this node's clients is waiting";
    case MEMPOOL_BUSY_ORIGIN:
        return "too much from this connection is waiting: send more when outcomes have come";
    case MEMPOOL_BUSY_ACTOR:
        return "too much that this key signed is waiting: send more when outcomes have come";
    case MEMPOOL_BUSY_TENANT:
        return "too much from the keys of this delegate is waiting: send more when outcomes have "
               "come";
    case MEMPOOL_BUSY_LEDGER:
        return "the signing key's hourly share of the ledger is used up: try again in a "
               "minute, or have ledger_per_actor raised on every node";
    }
    return "unknown";
}

static bool is_wanted(const struct mempool_entry *entry)
{
    return entry->held != 0 && entry->state != ENTRY_LIVE;
}

bool mempool_is_wanted(const struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    return slot != SLOT_NONE && is_wanted(&pool->entries[slot]);
}

enum mempool_verdict mempool_seen(const struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    if (slot == SLOT_NONE || is_wanted(&pool->entries[slot]))
        return MEMPOOL_ADDED;
    const struct mempool_entry *entry = &pool->entries[slot];
    bool waits = entry->state == ENTRY_LIVE && !entry->is_committed;
    return waits ? MEMPOOL_DUPLICATE : MEMPOOL_COMMITTED;
}

uint64_t mempool_holders(const struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    bool is_live = slot != SLOT_NONE && pool->entries[slot].state == ENTRY_LIVE;

    return is_live ? pool->entries[slot].holders : UINT64_MAX;
}

void mempool_note_holder(struct mempool *pool, const struct hash *id, uint32_t validator)
{
    uint32_t slot = mempool_entry_find(pool, id);

    if (slot == SLOT_NONE)
        return;
    struct mempool_entry *entry = &pool->entries[slot];
    pool->may_release |= entry->is_held_back && (entry->holders & bit_u64(validator)) == 0;
    entry->holders |= bit_u64(validator);
}

uint64_t mempool_sent(const struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);

    return slot == SLOT_NONE ? 0 : pool->entries[slot].sent;
}

void mempool_note_sent(struct mempool *pool, const struct hash *id, uint64_t validators)
{
    uint32_t slot = mempool_entry_find(pool, id);

    if (slot != SLOT_NONE)
        pool->entries[slot].sent |= validators;
}

bool mempool_take_repeat(struct mempool *pool, const struct hash *id, uint32_t validator)
{
    uint32_t slot = mempool_entry_find(pool, id);
    uint64_t bit = UINT64_C(1) << validator;

    if (slot == SLOT_NONE)
        return false;
    struct mempool_entry *entry = &pool->entries[slot];
    bool is_due = (entry->repeated & bit) == 0;
    entry->repeated |= bit;
    return is_due;
}

static bool has_ledger_share(const struct mempool *pool, const struct mempool_item *item)
{
    enum debt_limit limit = item->is_from_peer ? DEBT_LIMIT_PEER : DEBT_LIMIT_CLIENT;

    return item->is_config || !debts_exceed(pool->debts, &item->actor, limit, item->received_ms);
}

bool mempool_is_overdrawn(const struct mempool *pool, const struct hash *id, uint64_t now_ms)
{
    struct mempool_item item;

    return mempool_look(pool, id, &item) &&
           debts_exceed(pool->debts, &item.actor, DEBT_LIMIT_WAITING, now_ms);
}

enum mempool_verdict mempool_add(struct mempool *pool, const struct mempool_item *item)
{
    enum mempool_verdict verdict = mempool_seen(pool, &item->id);
    if (verdict != MEMPOOL_ADDED)
        return verdict;
    if (item->expiry_height <= pool->height)
        return MEMPOOL_EXPIRED;

    uint32_t slot = mempool_entry_find(pool, &item->id);
    /* To a node that lags, the expiry of a wanted bundle looks far ahead. The wheel limits it. */
    if (item->expiry_height - pool->wheel_at >= WHEEL_BUCKETS ||
        (slot == SLOT_NONE && !bundle_may_stand_at(item->expiry_height, pool->height + 1,
                                                   pool->limits.expiry_heights_max)))
        return MEMPOOL_EXPIRY_TOO_FAR;
    if (slot == SLOT_NONE) {
        if (!has_ledger_share(pool, item))
            return MEMPOOL_BUSY_LEDGER;
        verdict = mempool_judge_room(pool, item);
        if (verdict != MEMPOOL_ADDED)
            return verdict;
        slot = mempool_entry_new(pool, &item->id, ENTRY_LIVE);
    } else {
        mempool_entry_unwant(pool, slot);
    }
    mempool_entry_fill(pool, slot, item);
    return MEMPOOL_ADDED;
}

bool mempool_drop(struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    if (slot == SLOT_NONE || pool->entries[slot].state != ENTRY_LIVE ||
        pool->entries[slot].held != 0)
        return false;
    mempool_entry_empty(pool, slot);
    mempool_entry_free(pool, slot);
    return true;
}

void mempool_forget_holders(struct mempool *pool)
{
    for (uint32_t at = pool->live; at != SLOT_NONE; at = mempool_next_live(pool, at))
        pool->entries[at].holders = pool->entries[at].sent = 0;
}

struct body *mempool_body(const struct mempool *pool, const struct hash *id)
{
    uint32_t slot = mempool_entry_find(pool, id);
    return slot == SLOT_NONE ? nullptr : pool->entries[slot].body;
}

static struct mempool_item item_of(const struct mempool *pool, const struct mempool_entry *entry)
{
    uint32_t tenant;

    memcpy(&tenant, pool->tenants.list[entry->tenant].key.b, sizeof(tenant));
    return (struct mempool_item){
        .id = entry->id,
        .body = entry->body,
        .origin = pool->origins.list[entry->origin].key,
        .is_from_peer = entry->is_from_peer,
        .actor = pool->actors.list[entry->actor].key,
        .tenant = tenant,
        .nonce = entry->nonce,
        .cost = entry->cost,
        .is_config = entry->is_config,
        .is_renewal = entry->is_renewal,
        .is_spreading = entry->is_spreading,
        .is_alone = pool->actors.list[entry->actor].bundles == 1,
        .expiry_height = entry->expiry_height,
        .received_ms = entry->received_ms,
    };
}

bool mempool_look(const struct mempool *pool, const struct hash *id, struct mempool_item *ret_item)
{
    uint32_t slot = mempool_entry_find(pool, id);
    if (slot == SLOT_NONE || pool->entries[slot].state != ENTRY_LIVE)
        return false;
    *ret_item = item_of(pool, &pool->entries[slot]);
    return true;
}

struct mempool_size mempool_size(const struct mempool *pool)
{
    return (struct mempool_size){
        .bundles = pool->n_live,
        .bytes = pool->bytes,
        .cost = pool->cost,
        .wanted = pool->n_wanted,
        .blocks = pool->n_blocks,
        .oldest_ms = pool->live == SLOT_NONE ? 0 : pool->entries[pool->live].received_ms,
    };
}

struct mempool_share mempool_busiest(const struct mempool *pool)
{
    struct mempool_share most = {.bundles = 0};

    for (uint32_t i = 0; i < pool->actors.n_touched; i++) {
        const struct mempool_share *share = &pool->actors.list[i];
        if (share->bundles > 0 && share->bytes > most.bytes)
            most = *share;
    }
    return most;
}
