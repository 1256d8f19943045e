#include "common/platform/ledger/restore/ledger_restore.h"

#include <stdlib.h>

#include "common/platform/db/db_schema.h"
#include "common/platform/db/migrate.h"
#include "common/platform/ledger/base/ledger_console.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/ledger/query/ledger_state.h"
#include "common/platform/ledger/query/ledger_write.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* The results of blocks are written once they take this much memory. */
#define BATCH_BYTES (1u * MIB)

/* No row: consensus holds the lock. */
static const struct db_statement lock = {
    .sql = "SELECT 1 WHERE pg_try_advisory_xact_lock(" DB_SCHEMA_LOCK("$1::bigint") ")"};
/* The new epoch of the fence keeps out a process that believes the database is still its own. */
static const struct db_statement take_fence = {
    .sql = "UPDATE fence SET epoch = epoch + 1 WHERE service = '" LEDGER_FENCE "' RETURNING epoch"};
static const struct db_statement hold_fence = {.sql = DB_HOLD_FENCE(LEDGER_FENCE)};
static const struct db_statement put_anchor = {
    .sql = "INSERT INTO ledger_anchor (height, anchor) VALUES ($1::bigint, $2::bytea)"
           " ON CONFLICT (height) DO UPDATE SET anchor = excluded.anchor"};
static const struct db_statement any_set_aside = {.sql = "SELECT 1 FROM own_committed LIMIT 1"};
/* The same names, in front of the real ones, also where the search path puts pg_temp last. The
 * views are read first: their text then names whatever table comes first.
 * The trial has a fence of its own, at epoch 0. */
static const char try_sql[] =
    "SET client_min_messages = warning;"
    "DO $$ DECLARE name text; names text[] := '{block_v1,segment_v1,bundle_v1,epoch_v1}';"
    " texts text[]; BEGIN"
    " SELECT array_agg(pg_get_viewdef(v::regclass) ORDER BY i) INTO texts"
    " FROM unnest(names) WITH ORDINALITY AS u (v, i);"
    " PERFORM set_config('search_path', 'pg_temp,' || current_setting('search_path'), true);"
    " FOREACH name IN ARRAY '{block,committed,segment,bundle_index,epoch_proof}'::text[] LOOP"
    " EXECUTE format('CREATE TEMP TABLE %I (LIKE %I INCLUDING ALL)', name, name);"
    " END LOOP;"
    " FOR i IN 1 .. array_length(names, 1) LOOP"
    " EXECUTE format('CREATE TEMP VIEW %I AS %s', names[i], texts[i]);"
    " END LOOP; END $$;"
    " CREATE TEMP TABLE fence AS SELECT '" LEDGER_FENCE "'::text AS service, 0::bigint AS epoch";
/* The database may be of a release that lacks the tables of states and of the floor. So the trial
 * makes its own by these migrations, which create whatever they name or find it among its tables.
 */
static const uint64_t tried_migrations[] = {11, 12};

struct ledger_restore {
    struct db_console *console;
    uint64_t fence;
    struct ledger_batch batch; /* not written yet */
};

static enum apm_err run(struct ledger_restore *restore, const char *sql, struct ledger_error *error)
{
    return ledger_console_do(restore->console, sql, error);
}

static enum apm_err ask(struct ledger_restore *restore, struct db_query query,
                        struct db_rows **ret_rows, struct ledger_error *error)
{
    return ledger_console_ask(restore->console, query, ret_rows, error);
}

static enum apm_err has_row(struct ledger_restore *restore, struct db_query query,
                            bool *ret_has_row, struct ledger_error *error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ask(restore, query, &rows, error);
    if (err == APM_OK)
        *ret_has_row = db_rows_n(rows) > 0;
    db_console_free_rows(&rows);
    return err;
}

/* ---- begin and end ---- */

static enum apm_err take(struct ledger_restore *restore, struct ledger_error *error)
{
    const struct db_query query = DB_QUERY(&lock, db_u64((uint64_t)db_fence_lock(LEDGER_FENCE)));
    struct db_rows *rows = nullptr;
    bool is_locked = false;
    enum apm_err err = has_row(restore, query, &is_locked, error);
    if (err == APM_OK && !is_locked)
        return ledger_fail(error, APM_ERR_BUSY, "the node's consensus is running");
    if (err == APM_OK)
        err = ask(restore, (struct db_query){.statement = &take_fence}, &rows, error);
    if (err == APM_OK && db_rows_n(rows) == 1)
        restore->fence = db_get_u64(rows, 0, 0);
    else if (err == APM_OK)
        err = ledger_fail(error, APM_ERR_DB_FAILED,
                          "database: table fence has no row for " LEDGER_FENCE);
    db_console_free_rows(&rows);
    return err;
}

static enum apm_err check_chain(struct ledger_restore *restore, const struct hash *chain,
                                struct ledger_error *error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ask(restore, ledger_read_chain(), &rows, error);
    if (err == APM_OK && ledger_read_chain_of(rows, chain) == APM_ERR_GENESIS)
        err = ledger_fail(error, APM_ERR_GENESIS, "the database holds another chain");
    db_console_free_rows(&rows);
    return err;
}

/* Connects, and runs what the transaction begins with. */
static enum apm_err begin(const struct db_console_setup *setup, const char *sql,
                          struct ledger_restore **ret_restore, struct ledger_error *error)
{
    struct ledger_restore *restore = mem_new(1, sizeof(*restore));
    ledger_batch_init(&restore->batch);
    *ret_restore = restore;
    enum apm_err err = ledger_console_open(setup, &restore->console, error);
    return err == APM_OK ? run(restore, sql, error) : err;
}

enum apm_err ledger_restore_open(const struct db_console_setup *setup, const struct hash *chain,
                                 struct ledger_restore **ret_restore,
                                 struct ledger_error *ret_error)
{
    enum apm_err err = begin(setup, "BEGIN", ret_restore, ret_error);
    if (err == APM_OK)
        err = take(*ret_restore, ret_error);
    return err == APM_OK ? check_chain(*ret_restore, chain, ret_error) : err;
}

enum apm_err ledger_restore_join(const struct db_console_setup *setup, uint64_t fence,
                                 struct ledger_restore **ret_restore,
                                 struct ledger_error *ret_error)
{
    bool is_held = false;
    enum apm_err err = begin(setup, "BEGIN", ret_restore, ret_error);
    if (err == APM_OK)
        err = has_row(*ret_restore, DB_QUERY(&hold_fence, db_u64(fence)), &is_held, ret_error);
    (*ret_restore)->fence = fence;
    return err != APM_OK || is_held ? err : ledger_fail(ret_error, APM_ERR_FENCED, DB_FENCED_TEXT);
}

enum apm_err ledger_restore_try(const struct db_console_setup *setup,
                                struct ledger_restore **ret_restore, struct ledger_error *ret_error)
{
    enum apm_err err = begin(setup, "BEGIN", ret_restore, ret_error);

    if (err == APM_OK)
        err = run(*ret_restore, try_sql, ret_error);
    for (size_t i = 0; i < N_ELEMENTS(tried_migrations) && err == APM_OK; i++) {
        const struct migration *migration = &migrations[tried_migrations[i] - 1];
        MUST(migration->version == tried_migrations[i]);
        err = run(*ret_restore, migration->text, ret_error);
    }
    return err;
}

void ledger_restore_close(struct ledger_restore **restore)
{
    if (*restore == nullptr)
        return;
    db_console_close(&(*restore)->console);
    ledger_batch_release(&(*restore)->batch);
    free(*restore);
    *restore = nullptr;
}

enum apm_err ledger_restore_commit(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    struct error_detail why;
    MUST(ledger_batch_n_blocks(&restore->batch) == 0);
    enum apm_err err = db_console_commit(restore->console, &why);
    return err == APM_OK ? APM_OK : ledger_fail(ret_error, err, "database: %s", why.text);
}

/* ---- removing and moving rows ---- */

struct ledger_scan *ledger_restore_read(struct ledger_restore *restore)
{
    return ledger_scan_on(restore->console);
}

static enum apm_err run_all(struct ledger_restore *restore, const struct db_statements *steps,
                            uint64_t param, struct ledger_error *error)
{
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < steps->n && err == APM_OK; i++) {
        const struct db_statement *step = &steps->list[i];
        const struct db_query query = {step, strchr(step->sql, '$') != nullptr, {db_limit(param)}};
        err = ask(restore, query, nullptr, error);
    }
    return err;
}

enum apm_err ledger_restore_cut(struct ledger_restore *restore, uint64_t height,
                                struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_cut, height, ret_error);
}

enum apm_err ledger_restore_cut_epochs(struct ledger_restore *restore, uint64_t epoch,
                                       struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_cut_epochs, epoch, ret_error);
}

enum apm_err ledger_restore_reopen(struct ledger_restore *restore, uint64_t height,
                                   struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_reopen, height, ret_error);
}

enum apm_err ledger_restore_set_aside(struct ledger_restore *restore, uint64_t height,
                                      bool *ret_any, struct ledger_error *ret_error)
{
    const struct db_query any = {.statement = &any_set_aside};
    enum apm_err err = run_all(restore, &ledger_write_set_aside, height, ret_error);
    return err == APM_OK ? has_row(restore, any, ret_any, ret_error) : err;
}

enum apm_err ledger_restore_put_back(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_put_back, 0, ret_error);
}

enum apm_err ledger_restore_clear(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_clear, 0, ret_error);
}

enum apm_err ledger_restore_drop_bodies(struct ledger_restore *restore, uint64_t height,
                                        struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_drop_above, height, ret_error);
}

enum apm_err ledger_restore_drop_base(struct ledger_restore *restore,
                                      struct ledger_error *ret_error)
{
    return run_all(restore, &ledger_write_drop_base, 0, ret_error);
}

/* ---- adding rows ---- */

static enum apm_err write_batch(struct ledger_restore *restore, struct ledger_error *error)
{
    struct db_query queries[LEDGER_BATCH_QUERIES_MAX];
    uint32_t n = ledger_batch_queries(&restore->batch, restore->fence, queries);
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < n && err == APM_OK; i++)
        err = ask(restore, queries[i], nullptr, error);
    ledger_batch_clear(&restore->batch);
    return err;
}

enum apm_err ledger_restore_floor(struct ledger_restore *restore, const struct anchor *floor,
                                  struct ledger_error *ret_error)
{
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);
    const struct span record = span_of(bytes, anchor_encode(floor, bytes));
    enum apm_err err = run_all(restore, &ledger_write_drop_below, floor->height, ret_error);
    if (err == APM_OK)
        err = ask(restore, ledger_write_floor(floor->height, record), nullptr, ret_error);
    if (err == APM_OK) {
        ledger_batch_add_floor(&restore->batch, floor);
        ledger_batch_add_anchor(&restore->batch, floor->height, record);
        err = write_batch(restore, ret_error);
    }
    free(bytes);
    return err;
}

enum apm_err ledger_restore_anchor(struct ledger_restore *restore, const struct ledger_row *row,
                                   const struct ledger *ledger, struct ledger_error *ret_error)
{
    struct anchor *anchor = mem_new(1, sizeof(*anchor));
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);
    anchor->height = row->height;
    anchor->block = row->block;
    anchor->authority_root = row->authority_root;
    anchor->time_ms = row->time_ms;
    anchor->ledger = *ledger;
    const struct span record = span_of(bytes, anchor_encode(anchor, bytes));
    enum apm_err err = ask(restore, DB_QUERY(&put_anchor, db_u64(row->height), db_bytes(record)),
                           nullptr, ret_error);
    free(bytes);
    free(anchor);
    return err;
}

enum apm_err ledger_restore_piece(struct ledger_restore *restore, const struct hash *id,
                                  uint32_t number, struct span piece,
                                  struct ledger_error *ret_error)
{
    return ask(restore, ledger_state_put_piece(restore->fence, id, number, piece), nullptr,
               ret_error);
}

enum apm_err ledger_restore_base(struct ledger_restore *restore,
                                 const struct state_manifest *manifest, struct span certificate,
                                 struct span debts, struct ledger_error *ret_error)
{
    const struct db_query put = ledger_state_put_base(restore->fence, manifest, certificate, debts);
    uint64_t n_changed = 0;
    enum apm_err err = ledger_console_change(restore->console, put, &n_changed, ret_error);
    if (err == APM_OK && n_changed == 0)
        return ledger_fail(ret_error, APM_ERR_CORRUPT, "a piece of the saved state is missing");
    while (err == APM_OK && n_changed > 0)
        err = ledger_console_change(restore->console, ledger_state_sweep(restore->fence),
                                    &n_changed, ret_error);
    return err;
}

enum apm_err ledger_restore_block(struct ledger_restore *restore, const struct ledger_row *row,
                                  struct span ids, struct ledger_error *ret_error)
{
    enum apm_err err = ask(restore, ledger_write_block(restore->fence, row), nullptr, ret_error);
    if (err == APM_OK && ledger_batch_bytes(&restore->batch) >= BATCH_BYTES)
        err = write_batch(restore, ret_error);
    if (err == APM_OK)
        ledger_batch_add(&restore->batch, row, ids);
    return err;
}

void ledger_restore_segment(struct ledger_restore *restore, const struct ledger_segment_row *row)
{
    ledger_batch_add_segment(&restore->batch, row);
}

enum apm_err ledger_restore_epoch(struct ledger_restore *restore, uint64_t epoch, struct span proof,
                                  struct ledger_error *ret_error)
{
    enum apm_err err = run_all(restore, &ledger_write_drop_epoch, epoch, ret_error);
    return err == APM_OK ? ask(restore, ledger_write_epoch(restore->fence, epoch - 1, epoch, proof),
                               nullptr, ret_error)
                         : err;
}

enum apm_err ledger_restore_settle(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    enum apm_err err = write_batch(restore, ret_error);
    return err == APM_OK
               ? run(restore, "ANALYZE block, committed, segment, bundle_index", ret_error)
               : err;
}
