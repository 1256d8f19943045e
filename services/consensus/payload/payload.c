/* Payloads: are a proposed block's bodies here, may they stand in it; and ours to propose. */
#include "services/consensus/payload/payload.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/peers/outbox.h"

/* Bodies usually overtake the proposal or follow at once: ask only for what stays away. While
 * bodies keep coming, those of the block may be among the next, but not for ever. */
constexpr unsigned ASK_AFTER_MS = 20;
constexpr unsigned ASK_AGAIN_MS = 100;
constexpr unsigned ASK_PATIENCE_MS = 200;
/* Between two questions for one block. If offers counted, their sender could prolong it. */
constexpr unsigned ASK_PAUSE_MS = 200;
constexpr unsigned ASK_DOUBLINGS_MAX = 4;

/* ---- what may stand in a block (VOTE 4) ---- */

/* The mempool has the costs of the newest rules. Those of older rules are never higher, so they are
 * needed only for a block that seems too costly. */
static bool fits_older_costs(const struct payloads *payloads, const struct pooled_block *block)
{
    const struct genesis *genesis = payloads->roster->genesis;
    uint64_t cost = 0;

    if (block->header.rules_version >= rules_known)
        return false;
    for (uint32_t i = 0; i < block->n_bundles; i++) {
        struct hash id = hashes_at(block->ids, i);
        struct mempool_item item;
        struct bundle_view bundle;
        MUST(mempool_look(payloads->mempool, &id, &item));
        MUST(bundle_parse(body_span(item.body), &genesis->chain, &bundle) == BUNDLE_OK);
        bundle.surcharge = bundle_surcharge_under(&bundle, block->header.rules_version);
        cost += bundle_cost(&bundle, genesis->parameters.block_cost_max);
    }
    return cost <= genesis->parameters.block_cost_max;
}

/* A function of the block and genesis alone, so that all honest voters agree whatever each
 * remembers. A bundle that an earlier block holds is legal: execution makes it a repeat.
 * Bodies were checked when they came in (form, chain, signature); what is left depends on
 * the block: its height, its size, and that it lists no bundle twice. */
static bool is_legal(const struct payloads *payloads, const struct pooled_block *block)
{
    const struct genesis_parameters *parameters = &payloads->roster->genesis->parameters;
    bool is_config = !hash_is_zero(&block->header.next_set);
    uint64_t bytes = 0, cost = 0;
    uint32_t n_config = 0;

    for (uint32_t i = 0; i < block->n_bundles; i++) {
        struct hash id = hashes_at(block->ids, i);
        struct mempool_item item;
        if (!mempool_look(payloads->mempool, &id, &item) ||
            !bundle_may_stand_at(item.expiry_height, block->header.height,
                                 parameters->bundle_expiry_heights_max))
            return false;
        bytes += item.body->size;
        cost += item.cost;
        n_config += item.is_config;
    }
    if (n_config != is_config || (is_config && block->n_bundles != 1))
        return false; /* PROPOSE 5 */
    return bytes <= parameters->block_bytes_max &&
           (cost <= parameters->block_cost_max || fits_older_costs(payloads, block)) &&
           block->n_bundles <= parameters->block_bundles_max &&
           block->n_bundles == mempool_n_listed(payloads->mempool, &block->id);
}

/* A leader that fills its blocks this far serves as it can, however much still waits. By what
 * genesis allows, not by a node's own settings, so that all judge alike. */
constexpr unsigned FULL_SHARE = 8;

/* How many blocks of that size the bundles fill: by number, by bytes, and by what they cost. */
static uint64_t n_full(const struct payloads *payloads, const struct mempool_size *size)
{
    const struct genesis_parameters *parameters = &payloads->roster->genesis->parameters;
    const uint64_t counts[] = {
        (uint64_t)size->bundles * FULL_SHARE / parameters->block_bundles_max,
        size->bytes * FULL_SHARE / parameters->block_bytes_max,
        size->cost * FULL_SHARE / parameters->block_cost_max,
    };
    uint64_t most = 0;

    for (size_t i = 0; i < N_ELEMENTS(counts); i++)
        most = counts[i] > most ? counts[i] : most;
    return most;
}

static struct mempool_size size_of(const struct payloads *payloads, const struct hash *ids,
                                   uint32_t n)
{
    struct mempool_size size = {.bundles = n};

    for (uint32_t i = 0; i < n; i++) {
        struct mempool_item item;
        if (!mempool_look(payloads->mempool, &ids[i], &item))
            continue;
        size.bytes += item.body->size;
        size.cost += item.cost;
    }
    return size;
}

static bool is_full(const struct payloads *payloads, const struct hash *ids, uint32_t n)
{
    struct mempool_size size = size_of(payloads, ids, n);

    return n_full(payloads, &size) > 0;
}

/* So many full blocks hold all that waits. */
static uint32_t blocks_to_hold_all(const struct payloads *payloads)
{
    struct mempool_size size = mempool_size(payloads->mempool);

    return (uint32_t)n_full(payloads, &size) + 1;
}

static void report(struct payloads *payloads, struct pooled_block *block, bool is_valid)
{
    struct input input = {.kind = INPUT_PAYLOAD, .from = VALIDATOR_NONE};

    block->is_payload_wanted = false;
    input.payload.block = block->id;
    input.payload.is_valid = is_valid;
    input.payload.is_full =
        is_valid && is_full(payloads, (const struct hash *)block->ids.data, block->n_bundles);
    driver_input(payloads->driver, &input);
}

/* The core votes as soon as it hears that the bodies are here, so DURABILITY 9 holds that back. */
static void report_whole(struct payloads *payloads, struct pooled_block *block, uint64_t now_ms)
{
    if (commit_log_allows_vote(payloads->log, block->header.height))
        report(payloads, block, is_legal(payloads, block));
    else
        block->ask_ms = now_ms + ASK_AGAIN_MS;
}

static void hurry(struct payloads *payloads, const struct pooled_block *block)
{
    UNCLEARED struct hash ids[BLOCK_BUNDLES_MAX];
    uint32_t n = mempool_missing(payloads->mempool, &block->id, ids, N_ELEMENTS(ids));

    verify_pool_hurry(payloads->verify_pool, span_of(ids, n * sizeof(*ids)), nullptr);
}

void payload_wanted(struct payloads *payloads, const struct hash *id)
{
    struct pooled_block *block = block_pool_find(payloads->pool, id);

    if (block == nullptr)
        return;
    block->is_payload_wanted = true;
    block->wanted_ms = clock_mono_ms();
    block->ask_ms = block->wanted_ms + ASK_AFTER_MS;
    /* Every pooled block can be marked (payload.h). */
    MUST(mempool_mark(payloads->mempool, &block->id, (const struct hash *)block->ids.data,
                      block->n_bundles));
    if (mempool_n_missing(payloads->mempool, &block->id) == 0)
        report_whole(payloads, block, block->wanted_ms);
    else
        hurry(payloads, block);
}

/* ---- fetching what is missing ---- */

static void ask(struct payloads *payloads, uint32_t to, const struct hash *ids, uint32_t n)
{
    struct wire_bundle_request request = {.ids = span_of(ids, n * sizeof(*ids))};
    struct span frame = peers_encode(payloads->peers, WIRE_bundle_request, &request);

    if (!line_is_far_behind(payloads->peers))
        (void)bus_send(payloads->peers->bus, to, frame); /* asked again if it is lost */
}

/* The body is neither here nor being checked. */
static bool lacks(const struct payloads *payloads, const struct hash *id)
{
    return mempool_seen(payloads->mempool, id) == MEMPOOL_ADDED &&
           !verify_pool_has(payloads->verify_pool, id);
}

/* An offer of what is here shows that the offerer has missed our word, and may be waiting for it.
 */
static void tell_held_again(struct payloads *payloads, uint32_t to, struct span ids)
{
    uint32_t n_told = 0;

    for (uint32_t i = 0; i < ids.size / sizeof(struct hash) && n_told < HOLDERS_IDS_MAX; i++) {
        const struct hash id = hashes_at(ids, i);
        const struct body *body = mempool_body(payloads->mempool, &id);
        if (body == nullptr || body->size < SPREAD_BYTES_MIN)
            continue;
        line_tell_held(payloads->peers, bit_u64(to), &id);
        n_told++;
    }
}

void payload_on_offer(struct payloads *payloads, uint32_t from, struct span ids)
{
    struct hash wanted[BLOCK_BUNDLES_MAX];
    const struct offerer offerer = {from, payloads->roster->members->n};
    uint64_t now_ms = clock_mono_ms();
    uint32_t n = 0;

    for (uint32_t i = 0; i < ids.size / sizeof(struct hash); i++) {
        struct hash id = hashes_at(ids, i);
        mempool_note_holder(payloads->mempool, &id, from);
        if (lacks(payloads, &id) && !line_is_bringing(payloads->peers, &id) &&
            body_requests_take(&payloads->requests, &id, &offerer, now_ms))
            wanted[n++] = id;
    }
    tell_held_again(payloads, from, ids);
    verify_pool_hurry(payloads->verify_pool, ids, &payloads->roster->members->cards[from].key);
    if (n > 0)
        ask(payloads, from, wanted, n);
}

void payload_on_sent(struct payloads *payloads, uint32_t from, struct span ids)
{
    struct hash lost[BLOCK_BUNDLES_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < ids.size / sizeof(struct hash); i++) {
        lost[n] = hashes_at(ids, i);
        n += lacks(payloads, &lost[n]);
    }
    const struct wire_bundles_lost message = {span_of(lost, n * sizeof(struct hash))};
    if (n > 0)
        peers_send(payloads->peers, from, WIRE_bundles_lost, &message);
}

/* The proposer first, then one validator after the other. */
static uint32_t whom_to_ask(const struct payloads *payloads, const struct pooled_block *block)
{
    uint32_t n = payloads->roster->members->n;
    uint32_t base = block->from < n ? block->from : (uint32_t)block->header.author;
    uint32_t peer = (base + block->n_asks) % n;

    return peer == payloads->roster->self ? (peer + 1) % n : peer;
}

/* A body that seems to be arriving may be a liar's trick. It is waited for only while the others do
 * without this node's vote, or have not had the time to. */
static bool may_wait(const struct payloads *payloads, const struct pooled_block *block,
                     uint64_t now_ms)
{
    const uint64_t rtt_ms =
        peer_watch_nearest_ms(&payloads->peers->watch, payloads->roster->members->n);

    return rank_cmp(payloads->driver->view.high_qc, block->header.rank) >= 0 ||
           now_ms < block->wanted_ms + ASK_PATIENCE_MS + 3 * rtt_ms;
}

static void ask_for_bodies(struct payloads *payloads, struct pooled_block *block, uint64_t now_ms)
{
    static const uint32_t max = BLOCK_BUNDLES_MAX;
    struct hash ids[BLOCK_BUNDLES_MAX];
    uint32_t n_missing = mempool_missing(payloads->mempool, &block->id, ids, max);
    const bool waits = may_wait(payloads, block, now_ms);
    uint32_t n = 0;

    for (uint32_t i = 0; i < n_missing; i++) {
        if (lacks(payloads, &ids[i]) && !(waits && line_is_bringing(payloads->peers, &ids[i])))
            ids[n++] = ids[i];
    }
    block->ask_ms = now_ms + ASK_AGAIN_MS;
    if (n == 0)
        return;
    ask(payloads, whom_to_ask(payloads, block), ids, n);
    block->ask_ms = now_ms + (ASK_PAUSE_MS << min_u64(block->n_asks, ASK_DOUBLINGS_MAX));
    block->n_asks++;
}

static bool are_bodies_coming(const struct payloads *payloads, const struct pooled_block *block,
                              uint64_t now_ms)
{
    return now_ms < payloads->bodies_ms + ASK_AFTER_MS &&
           now_ms < block->wanted_ms + ASK_PATIENCE_MS;
}

void payload_turn(struct payloads *payloads, uint64_t now_ms)
{
    for (uint32_t i = 0; i < POOLED_BLOCKS_MAX; i++) {
        struct pooled_block *block = &payloads->pool->blocks[i];
        if (!block->is_used || !block->is_payload_wanted)
            continue;
        if (mempool_n_missing(payloads->mempool, &block->id) == 0)
            report_whole(payloads, block, now_ms);
        else if (now_ms < block->ask_ms)
            continue;
        else if (are_bodies_coming(payloads, block, now_ms))
            block->ask_ms = now_ms + ASK_AFTER_MS;
        else
            ask_for_bodies(payloads, block, now_ms);
    }
}

uint64_t payload_deadline(const struct payloads *payloads)
{
    uint64_t due = payloads->gathering.until_ms != 0 ? payloads->gathering.until_ms : CLOCK_NEVER;

    for (uint32_t i = 0; i < POOLED_BLOCKS_MAX; i++)
        if (payloads->pool->blocks[i].is_used && payloads->pool->blocks[i].is_payload_wanted &&
            payloads->pool->blocks[i].ask_ms < due)
            due = payloads->pool->blocks[i].ask_ms;
    return due;
}

/* ---- our own ---- */

/* What has become useless while it waited would be held against us (waste.h). */
static bool drops_useless(void *clients, const struct hash *id)
{
    return clients_drop_if_useless(clients, id);
}

void payload_build(struct payloads *payloads, const struct action *action)
{
    const struct genesis_parameters *parameters = &payloads->roster->genesis->parameters;
    const struct conf *conf = payloads->env->conf;
    uint64_t now_ms = clock_mono_ms();
    uint64_t rtt_ms = peer_watch_quorum_ms(&payloads->peers->watch, payloads->roster->members->n,
                                           payloads->roster->self);
    struct hash blocks[POOLED_BLOCKS_MAX];
    struct mempool_chain chain = {
        blocks, block_pool_chain(payloads->pool, &action->build.parent, blocks, POOLED_BLOCKS_MAX)};
    uint64_t cost = block_size_next(&payloads->built, rtt_ms, now_ms);
    struct mempool_budget budget = {
        .bundles_max =
            (uint32_t)min_u64(conf_u64(conf, SETTING_block_bundles), parameters->block_bundles_max),
        .bytes_max =
            min_u64(min_u64(conf_bytes(conf, SETTING_block_bytes), parameters->block_bytes_max),
                    block_size_bytes(cost)),
        .cost_max = min_u64(cost, parameters->block_cost_max),
        .height = action->build.height,
        .patience = blocks_to_hold_all(payloads), /* half of what TIMER 3 allows */
    };
    const struct mempool_filter filter = {drops_useless, payloads->clients};
    struct input input = {.kind = INPUT_BUILT, .from = VALIDATOR_NONE};
    bool is_paused = driver_is_paused(payloads->driver);

    if (!is_paused && change_build(payloads, action))
        return;
    payloads->n_built = 0;
    if (!action->build.must_be_empty && !is_paused)
        payloads->n_built =
            mempool_pick(payloads->mempool, &chain, &budget, &filter, payloads->built_ids);
    struct mempool_size size = size_of(payloads, payloads->built_ids, payloads->n_built);
    payloads->built = (struct block_size){block_size_cost(size.cost, size.bytes), now_ms};
    /* TIMER 9 allows half a heartbeat. */
    const struct gathering_block block = {payloads->n_built, now_ms, rtt_ms,
                                          payloads->driver->config.heartbeat_ms * 3 / 10};
    gathering_begin(&payloads->gathering, &block);
    input.built.parent = payloads->built_on = action->build.parent;
    input.built.payload_root = merkle_root_of_hashes(payloads->built_ids, payloads->n_built);
    input.built.is_empty = payloads->n_built == 0;
    input.built.is_full = n_full(payloads, &size) > 0;
    driver_input(payloads->driver, &input);
}

struct span payload_built(const struct payloads *payloads)
{
    return span_of(payloads->built_ids, payloads->n_built * sizeof(struct hash));
}

void payload_forget(struct payloads *payloads, const struct hash *block)
{
    struct pooled_block *pooled = block_pool_find(payloads->pool, block);

    mempool_unmark(payloads->mempool, block);
    if (pooled != nullptr)
        pooled_block_release(pooled);
}

/* ---- what waits for a block ---- */

/* A change of the validators that would be rejected never enters a block (PROPOSE 5). Before the
 * newest blocks are executed, nobody can tell. */
static bool drop_if_unfit(struct payloads *payloads, const struct hash *id)
{
    struct members next = {.n = 0};

    if (replica_height(payloads->replica) != payloads->driver->view.committed.height)
        return false;
    enum outcome code = change_judge(payloads, id, &next);
    if (code == OUTCOME_APPLIED || !mempool_drop(payloads->mempool, id))
        return false;
    clients_spent(payloads->clients, id, code);
    return true;
}

static struct due_block find_due(const struct payloads *payloads)
{
    /* Asking the replica now would execute the rest of a block in one go. */
    if (payloads->log->running.views != nullptr)
        return payloads->driver->pending.due;

    const struct authority *authority = replica_authority(payloads->replica);
    uint64_t due_ms = authority_due_ms(authority);
    /* PROPOSE 4: under older rules the block is never overdue, as the leader may not know of it. */
    if (due_ms == 0 && payloads->is_watched)
        return (struct due_block){replica_height(payloads->replica),
                                  authority_work_due_ms(authority), false};
    if (due_ms == 0)
        return (struct due_block){.time_ms = 0};
    return (struct due_block){replica_height(payloads->replica), due_ms,
                              driver_agreed_ms(payloads->driver) >= due_ms};
}

static bool waits_for_more(struct payloads *payloads)
{
    const struct core_view *view = &payloads->driver->view;
    const uint32_t n_bundles = mempool_size(payloads->mempool).bundles;
    const bool is_certified = !hash_eq(&view->high_block, &payloads->built_on);
    const struct gathering_facts facts = {
        .now_ms = clock_mono_ms(),
        .is_certified = is_certified,
        .is_committed = is_certified && hash_eq(&view->high_block, &view->committed.block),
        .has_enough =
            !view->is_leader || blocks_to_hold_all(payloads) > 1 || n_bundles >= GATHERING_ENOUGH,
        .n_bundles = n_bundles,
    };

    return gathering_goes_on(&payloads->gathering, &facts);
}

/* Tells the core what waits for a block, if that has changed. */
void payload_report_pending(struct payloads *payloads)
{
    struct hash blocks[POOLED_BLOCKS_MAX];
    struct mempool_chain chain = {blocks, block_pool_chain(payloads->pool,
                                                           &payloads->driver->view.high_block,
                                                           blocks, POOLED_BLOCKS_MAX)};
    struct mempool_pending pending;
    const bool is_gathering = payloads->gathering.until_ms != 0 && waits_for_more(payloads);

    if (driver_is_paused(payloads->driver)) {
        driver_tell_pending(payloads->driver, &(struct driver_pending){.any = false});
        return;
    }
    /* Looked at only once it has waited for half the stall time: most never do. */
    do
        mempool_look_pending(payloads->mempool, &chain, &pending);
    while (
        (pending.resent_ms != 0 && clients_drop_if_useless(payloads->clients, &pending.oldest)) ||
        (pending.has_config && drop_if_unfit(payloads, &pending.config)));
    /* Its block stands on a committed one. Under load there would never be a gap for it, so nothing
     * else is proposed before. */
    const struct driver_pending told = {
        .any = pending.any && !pending.has_config && !is_gathering,
        .any_config = pending.has_config,
        .oldest_ms = pending.has_config ? pending.config_ms : pending.oldest_ms,
        .n_full = blocks_to_hold_all(payloads),
        .due = find_due(payloads),
    };
    driver_tell_pending(payloads->driver, &told);
}
