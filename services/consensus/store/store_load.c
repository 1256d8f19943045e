/*
 * Reads what a starting node needs: the chain is checked and the journal replayed, then the
 * safety record, the proofs of epochs, a saved state, the committed blocks after it, and the blocks
 * above them.
 *
 * A few MiB in each query, so that memory stays bounded and the loop keeps running. After a
 * lost connection the present query is repeated, and no row is reported twice.
 */
#include "services/consensus/store/store_state.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"

/* After this, the loop gets a turn to answer queries, and the remaining blocks are read again. */
constexpr unsigned REPLAY_TURN_MS = 500;
#define LOAD_BYTES (4u * MIB)

static void go_on(struct store *store, enum load_phase phase)
{
    store->load.phase = phase;
    load_resume(store);
}

/* Otherwise the question is repeated when the connection is back, if that can help. */
static bool is_answered(struct store *store, enum apm_err err)
{
    if (err == APM_ERR_DB_DAMAGED)
        db_group_fail(&store->group, APM_ERR_CORRUPT,
                      "PostgreSQL cannot read its own files: run `apm2 ledger repair`");
    return err == APM_OK;
}

static void on_chain(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    if (!is_answered(store, err))
        return;
    err = ledger_read_chain_of(rows, &store->config.chain);
    if (err == APM_ERR_NOT_FOUND)
        db_group_fail(&store->group, APM_ERR_FENCED, DB_FENCED_TEXT);
    else if (err == APM_OK)
        go_on(store, LOAD_JOURNAL);
    else
        db_group_fail(
            &store->group, APM_ERR_GENESIS,
            "the database holds another chain than this genesis: use the genesis it began "
            "with, or an empty database");
}

static void ask_chain(struct store *store)
{
    uint64_t fence = db_fence_epoch(store->writer);
    db_send(store->writer, ledger_write_chain(fence, &store->config.chain), nullptr, nullptr);
    db_send(store->writer, ledger_read_chain(), on_chain, store);
    db_flush(store->writer);
}

static void on_safety(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    struct load *load = &store->load;
    if (!is_answered(store, err))
        return;
    if (db_rows_n(rows) != 1) {
        db_group_fail(&store->group, APM_ERR_SCHEMA_VERSION, DB_ROW_DELETED("safety"));
        return;
    }
    struct store_safety safety = {
        .counter = db_get_u64(rows, 0, 0),
        .instance = db_get_hash(rows, 0, 1),
        .record = db_get_bytes(rows, 0, 2),
    };
    load->next_height = 1;
    if (load->loader.safety != nullptr)
        load->loader.safety(load->loader.context, &safety);
    persist_claim(store);
    go_on(store, LOAD_EPOCHS);
}

static void ask_safety(struct store *store)
{
    const struct db_param params[] = {db_hash(&store->persist.id), db_u64(FENCE_MS)};
    db_run(store->writer, &(struct db_call){STORE_WAIT_OUT, 2, params, nullptr, nullptr});
    db_run(store->writer, &(struct db_call){STORE_GET_SAFETY, 0, nullptr, on_safety, store});
    db_flush(store->writer);
}

/* ---- the floor, and the proofs of epochs ---- */

static void on_floor(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    if (!is_answered(store, err))
        return;
    store->floor_since_ms = clock_mono_ms();
    if (ledger_floor_of(rows, &store->floor) != APM_OK)
        db_group_fail(&store->group, APM_ERR_CORRUPT,
                      "table ledger_floor is damaged: run `apm2 ledger repair`");
}

static void on_epochs(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    struct load *load = &store->load;
    if (!is_answered(store, err))
        return;
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        uint64_t epoch;
        struct span proof = ledger_read_epoch_of(rows, i, &epoch);
        load->next_epoch = epoch + 1;
        if (load->loader.epoch != nullptr)
            load->loader.epoch(load->loader.context, epoch, proof);
    }
    if (db_rows_n(rows) == 0)
        load->phase = load->loader.chooser != nullptr ? LOAD_TIP : LOAD_COMMITTED;
    load_resume(store);
}

static void ask_epochs(struct store *store)
{
    if (store->load.next_epoch == 0)
        db_send(store->reader, ledger_floor_read(), on_floor, store);
    db_send(store->reader, ledger_read_epochs(store->load.next_epoch), on_epochs, store);
    db_flush(store->reader);
}

/* ---- the saved state ---- */

static void ask(struct store *store, struct db_query query, db_done *done)
{
    if (!db_is_up(store->reader))
        return;
    db_send(store->reader, query, done, store);
    db_flush(store->reader);
}

static void on_first_tip(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    const struct store_loader *loader = &store->load.loader;
    if (!is_answered(store, err))
        return;
    loader->chooser->tip(loader->context, ledger_read_tip_of(rows));
    go_on(store, LOAD_BASE);
}

/* A start can do without a saved state that PostgreSQL cannot read. That failure ends the
 * connection, and the next one goes on. */
static void on_states(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    const struct store_loader *loader = &store->load.loader;
    bool is_base = store->load.phase == LOAD_BASE;

    if (err != APM_OK && err != APM_ERR_DB_DAMAGED)
        return;
    if (err == APM_ERR_DB_DAMAGED)
        loader->chooser->state(loader->context, &(struct ledger_state){0}, is_base);
    for (uint32_t i = 0; err == APM_OK && i < db_rows_n(rows); i++) {
        const struct ledger_state row = ledger_state_of(rows, i);
        loader->chooser->state(loader->context, &row, is_base);
    }
    store->load.phase = is_base ? LOAD_STATES : LOAD_CHOICE;
    if (err == APM_OK)
        load_resume(store);
}

static void on_state_committed(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    const struct store_loader *loader = &store->load.loader;
    struct ledger_committed row;
    if (!is_answered(store, err))
        return;
    loader->chooser->committed(loader->context,
                               ledger_state_committed_of(rows, &row) ? &row : nullptr);
    load_resume(store);
}

static void on_piece(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    const struct store_loader *loader = &store->load.loader;

    if (err == APM_ERR_DB_DAMAGED)
        loader->chooser->piece(loader->context, span_of(nullptr, 0));
    if (err != APM_OK)
        return;
    loader->chooser->piece(loader->context, ledger_state_piece_of(rows));
    load_resume(store);
}

static void take_step(struct store *store)
{
    const struct store_loader *loader = &store->load.loader;
    const struct store_step step = loader->chooser->step(loader->context);

    switch (step.kind) {
    case STORE_STEP_COMMITTED:
        ask(store, ledger_state_committed(step.height), on_state_committed);
        break;
    case STORE_STEP_PIECE:
        ask(store, ledger_state_piece(&step.state, step.number), on_piece);
        break;
    case STORE_STEP_REPLAY:
        store->load.next_height = step.height + 1;
        go_on(store, LOAD_COMMITTED);
        break;
    case STORE_STEP_STOP:
        store->load.phase = LOAD_DONE;
        break;
    }
}

/* ---- committed blocks ---- */

static void missing(struct store *store)
{
    db_group_fail(&store->group, APM_ERR_CORRUPT,
                  "a committed block is missing: run `apm2 ledger verify-chain`");
}

/* A gap longer than one query looks like the end of the chain. */
static void on_tip(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    if (err == APM_OK && ledger_read_tip_of(rows) >= store->load.next_height)
        missing(store);
}

static void on_committed(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    struct load *load = &store->load;
    if (!is_answered(store, err))
        return;
    uint64_t until_ms = clock_mono_ms() + REPLAY_TURN_MS;
    for (uint32_t i = 0; i < db_rows_n(rows) && (i == 0 || clock_mono_ms() < until_ms); i++) {
        struct store_committed row;
        store_row(rows, i, &row);
        if (row.block.height != load->next_height) {
            missing(store);
            return;
        }
        load->next_height++;
        if (load->loader.committed != nullptr)
            load->loader.committed(load->loader.context, &row);
    }
    if (db_rows_n(rows) == 0)
        load->phase = LOAD_UNCOMMITTED;
    load_resume(store);
}

static void ask_committed(struct store *store)
{
    db_send(store->reader, ledger_read_range(store->load.next_height, RANGE_BLOCKS_MAX, LOAD_BYTES),
            on_committed, store);
    db_flush(store->reader);
}

/* ---- blocks above the tip ---- */

static void on_uncommitted(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    struct load *load = &store->load;
    if (!is_answered(store, err))
        return;
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        struct store_committed row;
        store_row(rows, i, &row);
        load->after = row.block.rank;
        load->after_id = row.block.id;
        if (load->loader.uncommitted != nullptr)
            load->loader.uncommitted(load->loader.context, &row.block);
    }
    if (db_rows_n(rows) > 0) {
        load_resume(store);
        return;
    }
    load->phase = LOAD_DONE;
    if (load->loader.loaded != nullptr)
        load->loader.loaded(load->loader.context);
}

static void ask_uncommitted(struct store *store)
{
    const struct load *load = &store->load;
    db_send(store->reader, ledger_read_tip(), on_tip, store);
    db_send(store->reader,
            ledger_read_uncommitted(load->next_height - 1, &load->after, &load->after_id),
            on_uncommitted, store);
    db_flush(store->reader);
}

/* Sends the next query if its connection is there. Called once for each answer and for each new
 * connection, so no query is sent twice. */
void load_resume(struct store *store)
{
    if (store->group.failure != APM_OK)
        return;
    switch (store->load.phase) {
    case LOAD_CHAIN:
        if (db_is_up(store->writer))
            ask_chain(store);
        break;
    case LOAD_JOURNAL:
        if (!persist_replay(store))
            go_on(store, LOAD_SAFETY);
        break;
    case LOAD_SAFETY:
        if (db_is_up(store->writer))
            ask_safety(store);
        break;
    case LOAD_EPOCHS:
        if (db_is_up(store->reader))
            ask_epochs(store);
        break;
    case LOAD_TIP:
        ask(store, ledger_read_tip(), on_first_tip);
        break;
    case LOAD_BASE:
        ask(store, ledger_state_base(), on_states);
        break;
    case LOAD_STATES:
        ask(store, ledger_state_list(), on_states);
        break;
    case LOAD_CHOICE:
        take_step(store);
        break;
    case LOAD_COMMITTED:
        if (db_is_up(store->reader))
            ask_committed(store);
        break;
    case LOAD_UNCOMMITTED:
        if (db_is_up(store->reader))
            ask_uncommitted(store);
        break;
    case LOAD_NONE:
    case LOAD_DONE:
        break;
    }
}

void store_load(struct store *store, const struct store_loader *loader)
{
    MUST(store->load.phase == LOAD_NONE);
    store->load.loader = *loader;
    go_on(store, LOAD_CHAIN);
}
