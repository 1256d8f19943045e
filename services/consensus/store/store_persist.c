/*
 * Writes the safety record and block bodies: to the journal, and to the database in lots.
 *
 * Without a journal a write is durable once the server has confirmed COMMIT. With one it is
 * durable as soon as the journal has it, and the database gets it with others when somebody needs
 * it there: a commit names its blocks, a probe tests the database, the lot is full.
 *
 * Then the fence can't stop each write of a process that has lost the database to another one. So
 * the fence is a lease: a journaled write counts for FENCE_MS after the last transaction that found
 * the fence ours, and a new owner waits that long (store_load.c), unless the fence's row names its
 * own journal: only one process can have that open.
 *
 * A lot is kept until the server has confirmed it. After a lost connection the result is unknown,
 * and the safety row shows whether the record has to be written again. Blocks without a record are
 * simply written again.
 */
#include "services/consensus/store/store_state.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"

/* Copying a larger block into an array costs more than a statement of its own. */
#define BATCHED_BLOCK_BYTES_MAX (64u * KIB)

/* The lot under way to the database; empty if there is none. */
static struct lot *sent_lot(struct persist *persist)
{
    return &persist->lots[1 - persist->filling];
}

/* ---- when is it durable ---- */

static bool is_fence_fresh(const struct persist *persist)
{
    return persist->fence_ms != 0 && clock_boot_ms() < persist->fence_ms + FENCE_MS;
}

static void complete(struct store *store)
{
    struct persist *persist = &store->persist;
    bool is_in_journal =
        persist->is_journaled && !persist->needs_database && is_fence_fresh(persist);

    if (!persist->is_active)
        return;
    if (!is_in_journal && persist->settled != persist->n_writes) {
        /* The lease may run out during a slow sync. Then only the database can end the write. */
        if (!is_fence_fresh(persist))
            persist_want(store, persist->n_writes);
        return;
    }
    persist->is_active = false;
    store->events.persisted(store->events.context, persist->token);
}

/* ---- one transaction ---- */

static void flush(struct store *store);

static void settle(struct store *store)
{
    struct persist *persist = &store->persist;
    struct lot *lot = sent_lot(persist);

    if (lot->record.size > 0 && store->load.phase != LOAD_JOURNAL)
        store->least_counter = lot->counter;
    persist->settled = lot->newest;
    persist->is_claiming = false;
    persist->fence_ms = persist->sent_ms;
    lot_clear(lot);
    if (persist->journal != nullptr)
        journal_settle(persist->journal, persist->settled);
    complete(store);
    flush(store);
    commit_resume(store);
    if (store->load.phase == LOAD_JOURNAL)
        load_resume(store);
}

static void on_fence(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    store->persist.is_fence_held = err == APM_OK && db_rows_n(rows) == 1;
}

static void on_record(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    store->persist.is_record_set = err == APM_OK && db_rows_changed(rows) == 1;
}

static void reread(struct store *store, bool is_refused);

/* What the journal gives back may be older than the row. */
static void on_commit(void *context, enum apm_err err, const struct db_rows *)
{
    struct store *store = context;
    struct persist *persist = &store->persist;
    bool has_new_record = sent_lot(persist)->record.size > 0 && store->load.phase != LOAD_JOURNAL;
    if (err != APM_OK)
        return; /* unknown: persist_resume finds out */
    if (!persist->is_fence_held)
        db_group_fail(&store->group, APM_ERR_FENCED, DB_FENCED_TEXT);
    else if (has_new_record && !persist->is_record_set)
        reread(store, true);
    else
        settle(store);
}

static void put_claim(struct store *store)
{
    const struct persist *persist = &store->persist;
    bool has_journal = persist->journal != nullptr;
    const struct db_param params[] = {
        db_u64(db_fence_epoch(store->writer)),
        db_bytes_or_null(has_journal ? hash_span(&persist->id) : span_of(nullptr, 0)),
    };
    db_run(store->writer,
           &(struct db_call){STORE_CLAIM, N_ELEMENTS(params), params, nullptr, nullptr});
}

static void put_record(struct store *store, const struct lot *lot)
{
    const struct db_param params[] = {
        db_u64(db_fence_epoch(store->writer)),
        db_u64(lot->counter),
        db_hash(&lot->instance),
        db_bytes(buf_span(&lot->record)),
    };
    db_run(store->writer,
           &(struct db_call){STORE_SET_SAFETY, N_ELEMENTS(params), params, on_record, store});
}

static struct ledger_row row_of(const uint8_t *bytes, const struct kept_block *kept)
{
    return (struct ledger_row){
        .block = kept->id,
        .rank = kept->rank,
        .height = kept->height,
        .parent = kept->parent,
        .proposal = span_of(bytes + kept->proposal_at, kept->bundles_at - kept->proposal_at),
        .n_bundles = kept->n_bundles,
        .bundles = span_of(bytes + kept->bundles_at, kept->end - kept->bundles_at),
    };
}

static void put_blocks(struct store *store, const struct lot *lot)
{
    const uint64_t fence = db_fence_epoch(store->writer);
    struct ledger_blocks small = {0};

    for (uint32_t i = 0; i < lot->n_blocks; i++) {
        const struct ledger_row row = row_of(lot->bytes.data, &lot->blocks[i]);
        if (lot->n_blocks == 1 || row.bundles.size > BATCHED_BLOCK_BYTES_MAX)
            db_send(store->writer, ledger_write_block(fence, &row), nullptr, nullptr);
        else
            ledger_blocks_add(&small, &row);
    }
    if (small.n > 0)
        db_send(store->writer, ledger_blocks_query(&small, fence), nullptr, nullptr);
    ledger_blocks_release(&small);
}

static void send(struct store *store)
{
    struct persist *persist = &store->persist;
    const struct lot *lot = sent_lot(persist);
    store->is_lot_held = store->is_held;
    if (store->is_held)
        return;
    persist->is_fence_held = false;
    persist->is_record_set = false;
    persist->sent_ms = clock_boot_ms();

    const struct db_param epoch = db_u64(db_fence_epoch(store->writer));
    db_begin(store->writer);
    db_run(store->writer, &(struct db_call){STORE_HOLD_FENCE, 1, &epoch, on_fence, store});
    if (persist->is_claiming)
        put_claim(store);
    if (lot->record.size > 0)
        put_record(store, lot);
    put_blocks(store, lot);
    db_commit(store->writer, on_commit, store);
}

/* Sends the lot that is being filled, if somebody waits for it. */
static void flush(struct store *store)
{
    struct persist *persist = &store->persist;
    const struct lot *lot = &persist->lots[persist->filling];
    bool is_wanted = persist->wanted > persist->settled || lot_is_full(lot);

    if (lot->newest == 0 || sent_lot(persist)->newest != 0 || !is_wanted ||
        !db_is_up(store->writer))
        return;
    persist->filling = 1 - persist->filling;
    send(store);
}

void persist_want(struct store *store, uint64_t number)
{
    if (number > store->persist.wanted)
        store->persist.wanted = number;
    flush(store);
}

/* ---- writes ---- */

bool store_can_persist(const struct store *store)
{
    return !store->persist.is_active && !lot_is_full(&store->persist.lots[store->persist.filling]);
}

static bool write_to_journal(struct store *store, const struct store_write *write)
{
    struct persist *persist = &store->persist;

    if (persist->journal == nullptr ||
        !lot_to_journal(&persist->lots[persist->filling], write->n_blocks, write->record.size > 0,
                        persist->journal))
        return false;
    persist->journal_ms = clock_mono_ms();
    return true;
}

void store_persist(struct store *store, const struct store_write *write, uint64_t token)
{
    struct persist *persist = &store->persist;
    MUST(store_can_persist(store) && write->n_blocks <= RANGE_BLOCKS_MAX);

    persist->is_active = true;
    persist->is_journaled = false;
    persist->needs_database = write->needs_database;
    persist->token = token;
    lot_add(&persist->lots[persist->filling], ++persist->n_writes, write);
    if (!write_to_journal(store, write) || write->needs_database || !is_fence_fresh(persist))
        persist_want(store, persist->n_writes);
    else
        flush(store);
}

struct span store_new_proposal(const struct store *store, const struct hash *id)
{
    for (uint32_t i = 0; i < N_ELEMENTS(store->persist.lots); i++) {
        struct span proposal = lot_proposal(&store->persist.lots[i], id);
        if (proposal.size > 0)
            return proposal;
    }
    return span_of(nullptr, 0);
}

/* ---- the journal ---- */

void persist_on_journal(struct store *store)
{
    struct persist *persist = &store->persist;
    enum journal_state state = journal_look(persist->journal);

    persist->is_journal_lost = state == JOURNAL_DEAD;
    if (state != JOURNAL_WRITING) {
        persist->journal_ms = 0;
        persist->is_journal_hung = false;
    }
    if (state == JOURNAL_DEAD) {
        LOG_ERROR("journal_lost", F_STR("detail", journal_loss(persist->journal)),
                  F_STR("meaning", "votes wait for the database until a restart"));
        persist_want(store, persist->n_writes);
    }
    if (state == JOURNAL_WRITTEN && journal_newest(persist->journal) == persist->n_writes)
        persist->is_journaled = true;
    complete(store);
}

bool store_has_journal(const struct store *store)
{
    const struct persist *persist = &store->persist;

    return persist->journal != nullptr && !persist->is_journal_lost && !persist->is_journal_hung;
}

bool store_has_lost_journal(const struct store *store)
{
    return store->persist.journal == nullptr || store->persist.is_journal_lost;
}

void store_watch_journal(struct store *store, uint64_t now_ms)
{
    struct persist *persist = &store->persist;

    if (persist->journal_ms == 0 || persist->is_journal_hung ||
        now_ms < persist->journal_ms + JOURNAL_HANGS_MS)
        return;
    /* The loop may have been too busy to hear of the write's end, as while it loads a state. */
    const uint64_t began_ms = persist->journal_ms;
    persist_on_journal(store);
    if (persist->journal_ms != began_ms)
        return;
    persist->is_journal_hung = true;
    LOG_WARN(
        "journal_hangs",
        F_STR("meaning", "votes wait for the database until the write returns: check the disk"));
    persist_want(store, persist->n_writes);
}

void persist_claim(struct store *store)
{
    struct persist *persist = &store->persist;
    const struct store_write nothing = {.needs_database = true};

    persist->is_claiming = true;
    persist->fence_ms = 0; /* nothing counts in the journal alone before that */
    lot_add(&persist->lots[persist->filling], ++persist->n_writes, &nothing);
    (void)write_to_journal(store, &nothing);
    persist_want(store, persist->n_writes);
}

bool persist_replay(struct store *store)
{
    struct persist *persist = &store->persist;
    struct lot *lot = &persist->lots[persist->filling];
    struct span entry;
    uint64_t number;

    if (persist->journal == nullptr)
        return false;
    while (!lot_is_full(lot) && journal_next(persist->journal, &number, &entry))
        if (!lot_add_entry(lot, number, entry))
            LOG_ERROR("journal_entry_malformed", F_U64("number", number));
    if (lot->newest != 0)
        LOG_INFO("journal_replayed", F_U64("to", lot->newest));
    persist_want(store, lot->newest);
    return lot->newest != 0 || sent_lot(persist)->newest != 0;
}

/* ---- when in doubt, the row decides ---- */

static bool is_what_we_wrote(const struct lot *lot, const struct db_rows *rows)
{
    struct hash instance = db_get_hash(rows, 0, 1);
    return db_get_u64(rows, 0, 0) == lot->counter && hash_eq(&instance, &lot->instance) &&
           span_eq(db_get_bytes(rows, 0, 2), buf_span(&lot->record));
}

static void fail_refused(struct store *store, uint64_t stored)
{
    char detail[128];
    (void)snprintf(detail, sizeof(detail),
                   "the stored safety record is number %" PRIu64 ", not older than ours, %" PRIu64
                   ": another process wrote it",
                   stored, sent_lot(&store->persist)->counter);
    db_group_fail(&store->group, APM_ERR_FENCED, detail);
}

static void on_reread(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    if (err != APM_OK)
        return;
    if (db_rows_n(rows) != 1)
        db_group_fail(&store->group, APM_ERR_SCHEMA_VERSION, DB_ROW_DELETED("safety"));
    else if (is_what_we_wrote(sent_lot(&store->persist), rows))
        settle(store); /* the blocks went in the same transaction */
    else if (store->persist.is_refused)
        fail_refused(store, db_get_u64(rows, 0, 0));
    else
        send(store);
}

/* After a lost connection, and when the fence refused the record: a session of ours that seemed
 * dead may have written this very record. */
static void reread(struct store *store, bool is_refused)
{
    store->persist.is_refused = is_refused;
    const struct db_call call = {
        .statement = STORE_GET_SAFETY, .done = on_reread, .context = store};
    db_run(store->writer, &call);
    db_flush(store->writer);
}

void persist_resume(struct store *store)
{
    const struct lot *lot = sent_lot(&store->persist);

    if (lot->newest == 0)
        flush(store);
    else if (lot->record.size > 0)
        reread(store, false);
    else
        send(store);
}

void persist_init(struct store *store)
{
    struct persist *persist = &store->persist;

    persist->journal = store->config.journal;
    if (persist->journal != nullptr) {
        persist->n_writes = journal_newest(persist->journal);
        persist->id = journal_identity(persist->journal);
    }
    for (uint32_t i = 0; i < N_ELEMENTS(persist->lots); i++)
        lot_init(&persist->lots[i]);
}

void persist_release(struct store *store)
{
    journal_close(&store->persist.journal);
    for (uint32_t i = 0; i < N_ELEMENTS(store->persist.lots); i++)
        lot_release(&store->persist.lots[i]);
}
