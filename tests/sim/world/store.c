#include "tests/sim/world/store.h"

#include "common/pure/base/must.h"
#include "services/consensus/core/safety_step.h"
#include "tests/sim/world/world.h"

static void batch_clear(struct batch *batch)
{
    batch->n_persists = 0;
    batch->tip = NO_BLOCK;
    batch->epochs = 0;
    batch->is_file_done = batch->is_store_done = false;
}

static bool batch_is_empty(const struct batch *batch)
{
    return batch->n_persists == 0 && batch->tip == NO_BLOCK && batch->epochs == 0;
}

static void forget_writes(struct store *store)
{
    store->gathering = &store->batches[0];
    store->flying = nullptr;
    store->is_repairing = false;
    batch_clear(store->gathering);
}

void store_born_record(const struct world *world, const struct identity *identity,
                       bool is_of_genesis, struct safety_record *ret_record)
{
    struct qc root = qc_of_root(&world->set);

    safety_init(ret_record, &identity->instance, &root);
    ret_record->key = identity->key;
    ret_record->epoch = is_of_genesis ? 1 : 0;
}

void store_born(struct world *world, struct host *host)
{
    struct store *store = &host->store;
    struct identity identity = identity_of(host->key, 0);
    struct safety_record record;

    if (host->key < world->n_validators)
        identity.key = world->set.keys[host->key];
    store_born_record(world, &identity, host->key < world->n_validators, &record);
    store->epochs = 1u << 1;
    store->generation = 0;
    store->has_spare = store->has_lost_file = false;
    copy_record(&store->file, &record);
    copy_record(&store->file_before, &record);
    copy_record(&store->record, &record);
    copy_record(&store->signer, &record);
    store->is_torn = store->is_file_full = store->is_store_full = store->fails_sync = false;
    store->sync_ms = 0;
    store->backup.is_taken = false;
    store->blocks = store->proofs = (struct block_set){{0}};
    store->bodies = 0;
    store->tip = 0;
    forget_writes(store);
}

/* The epoch that the record enters pins the other key: the signer goes over to its file. */
static void change_identity(struct world *world, struct host *host,
                            const struct safety_record *record)
{
    struct store *store = &host->store;

    if (hash_eq(&record->instance, &store->signer.instance) || !store->has_spare)
        return;
    struct safety_record born;
    store_born_record(world, &store->spare, false, &born);
    copy_record(&store->signer, &born);
}

/* The signer judges by its own record; counters number writes, not persists. */
static bool signer_approves(struct world *world, struct host *host, struct batch *batch)
{
    struct safety_step step = {.proposed = &batch->record, .intents = world->intents};
    uint32_t refused = 0;

    for (uint32_t i = 0; i < batch->n_persists; i++)
        for (uint32_t j = 0; j < batch->persists[i].n_intents; j++)
            world->intents[step.n_intents++] = batch->persists[i].intents[j];
    change_identity(world, host, &batch->record);
    batch->record.counter = host->store.signer.counter + 1;
    enum safety_verdict verdict = safety_step(&host->store.signer, &step, &refused);
    world->stats->checks[CHECK_SIGNER]++;
    if (verdict != SAFETY_OK) {
        check_fail(world, CHECK_SIGNER, "r%u: signer refuses intent %u of %u: %s", host->index,
                   refused, step.n_intents, safety_verdict_text(verdict));
        return false;
    }
    copy_record(&batch->file_record, &host->store.signer);
    return true;
}

static uint64_t write_ms(struct world *world, const struct store *store)
{
    uint32_t slowest = world_has(world, FAULT_SLOW_STORE) && !world->is_healed ? 60 : 4;

    if (store->sync_ms != 0)
        return rng_between(&world->rng, store->sync_ms - store->sync_ms / 10, store->sync_ms);
    return rng_between(&world->rng, 0, slowest);
}

/* Large blocks fill a write: it takes what came first, but the newest record. The rest waits for
 * the next one. */
static void split_write(struct world *world, struct batch *first, struct batch *rest)
{
    if (first->n_persists < 2 || !world_has(world, FAULT_SPLIT_WRITE) || world->is_healed ||
        !rng_chance(&world->rng, 500))
        return;
    uint32_t n = 1 + rng_below(&world->rng, first->n_persists - 1);
    rest->n_persists = first->n_persists - n;
    memcpy(rest->persists, first->persists + n, rest->n_persists * sizeof(rest->persists[0]));
    copy_record(&rest->record, &first->record);
    first->n_persists = n;
    world->stats->faults[FAULT_SPLIT_WRITE]++;
}

static void start_write(struct world *world, struct host *host)
{
    struct store *store = &host->store;
    struct batch *batch = store->gathering;
    struct event event = {.host = (uint16_t)host->index, .boot = host->boot};

    if (store->flying != nullptr || batch_is_empty(batch))
        return;
    store->flying = batch;
    store->gathering = &store->batches[batch == &store->batches[0] ? 1 : 0];
    batch_clear(store->gathering);
    split_write(world, batch, store->gathering);
    batch->is_file_done = batch->n_persists == 0;
    if (!batch->is_file_done) {
        if (!signer_approves(world, host, batch))
            return;
        event.kind = EVENT_FILE;
        world_schedule(world, write_ms(world, store), event);
    }
    event.kind = EVENT_STORE;
    world_schedule(world, write_ms(world, store), event);
}

void store_persist(struct world *world, struct host *host, const struct action *action)
{
    struct batch *batch = host->store.gathering;
    uint32_t i = batch->n_persists;

    if (!check_fits(world, host, "writes waiting for a disk", BATCH_PERSISTS_MAX, i + 1))
        return;
    batch->n_persists++;
    batch->persists[i].token = action->persist.token;
    batch->persists[i].n_intents = action->persist.n_intents;
    memcpy(batch->persists[i].intents, action->persist.intents,
           action->persist.n_intents * sizeof(action->persist.intents[0]));
    copy_record(&batch->record, action->persist.record);
    batch->persists[i].block = NO_BLOCK;
    if (!hash_is_zero(&action->persist.block)) {
        batch->persists[i].block = pool_find_block(&world->pool, &action->persist.block);
        MUST(batch->persists[i].block != NO_BLOCK);
    }
    start_write(world, host);
}

void store_note_epoch(struct world *world, struct host *host, uint64_t epoch)
{
    host->store.gathering->epochs |= UINT64_C(1) << epoch;
    start_write(world, host);
}

void store_note_tip(struct world *world, struct host *host, uint32_t block)
{
    host->store.gathering->tip = block;
    start_write(world, host);
}

static void land_in_file(struct store *store, const struct batch *batch)
{
    copy_record(&store->file_before, &store->file);
    copy_record(&store->file, &batch->file_record);
    store->is_torn = false;
    /* The old key and its record are destroyed with the first write of the new one. */
    if (store->has_spare && hash_eq(&store->file.instance, &store->spare.instance)) {
        store->has_spare = false;
        store->has_lost_file = false;
    }
}

static void land_in_store(struct world *world, struct host *host, const struct batch *batch)
{
    struct store *store = &host->store;

    if (batch->n_persists > 0)
        copy_record(&store->record, &batch->record);
    for (uint32_t i = 0; i < batch->n_persists; i++) {
        uint32_t block = batch->persists[i].block;
        if (block == NO_BLOCK)
            continue;
        block_set_add(&store->blocks, block);
        store->bodies |= world->pool.blocks[block].requests & host->known;
    }
    store->epochs |= batch->epochs;
    if (batch->tip == NO_BLOCK)
        return;
    for (uint32_t at = batch->tip; at != store->tip; at = world->pool.blocks[at].parent) {
        block_set_add(&store->blocks, at);
        store->bodies |= world->pool.blocks[at].requests & host->known;
        if (block_set_has(&host->proven, at))
            block_set_add(&store->proofs, at);
    }
    store->tip = batch->tip;
}

static struct sig sign(struct world *world, struct host *host, const struct intent *intent)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = intent_statement(&world->set.chain, intent, statement);
    struct sig sig = host_sign(world, host, span_of(statement, size));

    if (intent->kind == INTENT_PROPOSAL) {
        uint32_t block = pool_find_block(&world->pool, &intent->proposal.block);
        MUST(block != NO_BLOCK);
        world->pool.blocks[block].signature = sig;
        world->pool.blocks[block].is_signed = true;
    }
    check_signed(world, host, intent);
    return sig;
}

/* A new proposal leaves once its record is durable in both. Its block is stored afterwards, and
 * only then the core hears of it. Liars have ways of their own. */
static void propose(struct world *world, struct host *host, const struct batch *batch)
{
    struct message message = {.kind = MESSAGE_PROPOSAL, .to_epoch = batch->record.epoch};

    if (!world_has(world, FAULT_SLOW_BLOCK) || (world->liar_keys >> host->key & 1) != 0)
        return;
    for (uint32_t i = 0; i < batch->n_persists; i++)
        for (uint32_t j = 0; j < batch->persists[i].n_intents; j++) {
            const struct intent *intent = &batch->persists[i].intents[j];
            if (intent->kind != INTENT_PROPOSAL)
                continue;
            copy_record(&host->store.record, &batch->record);
            world->stats->faults[FAULT_SLOW_BLOCK]++;
            (void)sign(world, host, intent);
            message.block = pool_find_block(&world->pool, &intent->proposal.block);
            net_send(world, host->index, TO_ALL, &message);
        }
}

/* Tells the core of each persist, in order; any of them may be its end. */
static void complete_persists(struct world *world, struct host *host, const struct batch *batch)
{
    uint32_t boot = host->boot;

    for (uint32_t i = 0; i < batch->n_persists && host->boot == boot; i++) {
        struct input input = {.kind = INPUT_PERSISTED, .from = VALIDATOR_NONE};
        input.persisted.token = batch->persists[i].token;
        input.persisted.n_sigs = batch->persists[i].n_intents;
        for (uint32_t j = 0; j < batch->persists[i].n_intents; j++)
            input.persisted.sigs[j] = sign(world, host, &batch->persists[i].intents[j]);
        host_input(world, host, &input);
    }
}

/* A crash between the two halves of a write; more often in the first one of a life, for
 * two such crashes in a row are what the repair of the file is for. */
static bool is_cut_off(struct world *world, const struct host *host)
{
    bool is_first = host->boot > 0 && host->n_writes == 0;

    return world_has(world, FAULT_CRASH) && !world->is_healed &&
           rng_chance(&world->rng, is_first ? 200 : 15);
}

/* The signer child cannot write its file, or does not know what a failed sync left in it:
 * it ends, and the node with it. True: so it was. */
static bool has_file_failed(struct world *world, struct host *host)
{
    struct store *store = &host->store;

    if (!store->is_file_full && !store->fails_sync)
        return false;
    if (store->fails_sync && rng_chance(&world->rng, 500))
        land_in_file(store, store->flying);
    else if (rng_chance(&world->rng, 500))
        store->is_torn = true;
    store->fails_sync = false;
    store->flying->is_file_done = true; /* nothing more may happen to it */
    host_crash(world, host, rng_between(&world->rng, 50, 400));
    return true;
}

/* The database refuses: the node asks again and again. */
static void try_store_again(struct world *world, const struct host *host)
{
    struct event event = {.kind = EVENT_STORE, .host = (uint16_t)host->index, .boot = host->boot};

    world_schedule(world, 50, event);
}

void store_completed(struct world *world, struct host *host, bool is_file)
{
    struct store *store = &host->store;
    struct batch *batch = store->flying;
    uint32_t boot = host->boot;

    MUST(batch != nullptr);
    if (is_file && has_file_failed(world, host))
        return;
    if (!is_file && store->is_store_full) {
        try_store_again(world, host);
        return;
    }
    if (is_file) {
        land_in_file(store, batch);
        batch->is_file_done = true;
    } else {
        land_in_store(world, host, batch);
        batch->is_store_done = true;
        if (batch->tip != NO_BLOCK)
            check_acknowledged(world, host, batch->tip);
    }
    if (is_file && !batch->is_store_done && !store->is_store_full)
        propose(world, host, batch);
    if (!batch->is_file_done || !batch->is_store_done) {
        if (is_cut_off(world, host))
            host_crash(world, host, rng_between(&world->rng, 5, 300));
        return;
    }
    host->n_writes++;
    complete_persists(world, host, batch);
    if (host->boot != boot)
        return;
    store->flying = nullptr;
    start_write(world, host);
}

/* A disk that said "synced" too early. Of the file alone, and of one write, which is what the
 * database makes up for. */
static void lose_synced(struct world *world, struct store *store)
{
    if (!world_has(world, FAULT_STALE) || world->is_healed || store->is_torn ||
        store->file.counter != store->record.counter ||
        !hash_eq(&store->file_before.instance, &store->file.instance) ||
        store->file_before.counter + 1 != store->file.counter || !rng_chance(&world->rng, 300))
        return;
    world->stats->faults[FAULT_STALE]++;
    copy_record(&store->file, &store->file_before);
}

void store_crash(struct world *world, struct host *host)
{
    struct store *store = &host->store;
    const struct batch *batch = store->flying;

    if (store->is_repairing && rng_chance(&world->rng, 500))
        store_repaired(host);
    if (batch != nullptr && !batch->is_file_done) {
        if (rng_chance(&world->rng, 400)) {
            land_in_file(store, batch);
        } else if (world_has(world, FAULT_TORN) && rng_chance(&world->rng, 500)) {
            world->stats->faults[FAULT_TORN]++;
            store->is_torn = true;
        }
    }
    if (batch != nullptr && !batch->is_store_done && !store->is_store_full &&
        rng_chance(&world->rng, 500))
        land_in_store(world, host, batch);
    forget_writes(store);
    lose_synced(world, store);
}

/* ---- disks that are set back, or copied ---- */

void store_backup(struct host *host)
{
    struct store *store = &host->store;
    struct backup *backup = &store->backup;

    backup->is_taken = true;
    copy_record(&backup->file, &store->file);
    copy_record(&backup->record, &store->record);
    backup->blocks = store->blocks;
    backup->proofs = store->proofs;
    backup->bodies = store->bodies;
    backup->tip = store->tip;
    backup->epochs = store->epochs;
}

void store_restore(struct host *host, bool is_file_restored, bool is_store_restored)
{
    struct store *store = &host->store;
    const struct backup *backup = &store->backup;

    if (is_file_restored && backup->is_taken) {
        copy_record(&store->file, &backup->file);
        copy_record(&store->file_before, &backup->file);
        store->is_torn = false;
    }
    if (!is_store_restored || !backup->is_taken)
        return;
    copy_record(&store->record, &backup->record);
    store->blocks = backup->blocks;
    store->proofs = backup->proofs;
    store->bodies = backup->bodies;
    store->tip = backup->tip;
    store->epochs = backup->epochs;
}

void store_clone(struct host *host, const struct host *from)
{
    struct store *store = &host->store;

    copy_record(&store->file, &from->store.file);
    copy_record(&store->file_before, &from->store.file_before);
    copy_record(&store->record, &from->store.record);
    store->epochs = from->store.epochs;
    store->is_torn = from->store.is_torn;
    store->blocks = from->store.blocks;
    store->proofs = from->store.proofs;
    store->bodies = from->store.bodies;
    store->tip = from->store.tip;
}

/* ---- what a start makes of the disk ---- */

static bool is_pinned_in(const struct world *world, uint64_t epoch, const struct identity *who)
{
    const struct members *members = &world->roster->epochs[epoch].members;

    return members_pin(members, &who->key, &who->instance) < members->n;
}

/* Proofs outlive what they were stored with: the newest there is says whose turn it is. */
static uint64_t newest_epoch(const struct store *store)
{
    uint64_t epoch = 63 - (uint64_t)__builtin_clzll(store->epochs);

    epoch = store->file.epoch > epoch ? store->file.epoch : epoch;
    return store->record.epoch > epoch ? store->record.epoch : epoch;
}

enum safety_start store_reconcile(const struct world *world, struct host *host)
{
    struct store *store = &host->store;
    struct safety_record born;
    const struct identity current = {store->file.key, store->file.instance};
    bool is_lost = store->has_lost_file && hash_eq(&store->lost_instance, &current.instance);
    bool is_spare = store->has_spare && is_pinned_in(world, newest_epoch(store), &store->spare);
    struct safety_found found = {.file_state = SAFETY_FILE_GOOD,
                                 .is_newest_torn = store->is_torn,
                                 .file = &store->file,
                                 .store = &store->record,
                                 .instance = current.instance};
    enum safety_start_reason reason;

    if (is_spare) {
        store_born_record(world, &store->spare, false, &born);
        found.instance = store->spare.instance;
        found.file = &born;
        found.is_newest_torn = false;
    } else if (is_lost) {
        found.file_state = SAFETY_FILE_MISSING;
        found.file = nullptr;
    }
    /* A record of the key before is none of the new one. */
    if (!hash_eq(&store->record.instance, &found.instance))
        found.store = nullptr;
    enum safety_start start = safety_reconcile(&found, &store->signer, &reason);

    store->is_repairing = start == SAFETY_START_REPAIR;
    return start;
}

void store_repaired(struct host *host)
{
    struct store *store = &host->store;

    if (!store->is_repairing)
        return;
    copy_record(&store->file_before, &store->file);
    copy_record(&store->file, &store->signer);
    store->is_repairing = false;
    store->is_torn = false;
    if (store->has_spare && hash_eq(&store->file.instance, &store->spare.instance))
        store->has_spare = store->has_lost_file = false;
}
