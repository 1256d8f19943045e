#include "common/platform/ledger/ledger_restore.h"

#include <stdlib.h>

#include "common/platform/db/db_schema.h"
#include "common/platform/ledger/ledger_read.h"
#include "common/platform/ledger/ledger_write.h"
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
static const struct db_statement any_set_aside = {.sql = "SELECT 1 FROM own_committed LIMIT 1"};
/* The same names, in front of the real ones, also where the search path puts pg_temp last. The
 * views are read first: their text then names whatever table comes first.
 * The trial has a fence of its own, at epoch 0. */
static const char try_sql[] =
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

struct ledger_restore {
    struct db_console *console;
    uint64_t fence;
    struct ledger_batch batch; /* not written yet */
};

static enum apm_err explained(enum apm_err err, const struct error_detail *why,
                              struct ledger_error *error)
{
    return err == APM_OK ? APM_OK : ledger_fail(error, err, "database: %s", why->text);
}

static enum apm_err run(struct ledger_restore *restore, const char *sql, struct ledger_error *error)
{
    struct error_detail why;
    return explained(db_console_do(restore->console, sql, &why), &why, error);
}

static enum apm_err ask(struct ledger_restore *restore, struct db_query query,
                        struct db_rows **ret_rows, struct ledger_error *error)
{
    struct error_detail why;
    return explained(db_console_query(restore->console, &query, ret_rows, &why), &why, error);
}

static enum apm_err has_row(struct ledger_restore *restore, struct db_query query,
                            bool *ret_has_row, struct ledger_error *error)
{
    struct db_rows *rows = NULL;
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
    struct db_rows *rows = NULL;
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
    struct db_rows *rows = NULL;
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
    struct error_detail why;
    ledger_batch_init(&restore->batch);
    *ret_restore = restore;
    enum apm_err err = db_console_open(setup, &restore->console, &why);
    return err == APM_OK ? run(restore, sql, error) : explained(err, &why, error);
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

enum apm_err ledger_restore_try(const struct db_console_setup *setup,
                                struct ledger_restore **ret_restore, struct ledger_error *ret_error)
{
    enum apm_err err = begin(setup, "BEGIN", ret_restore, ret_error);
    return err == APM_OK ? run(*ret_restore, try_sql, ret_error) : err;
}

void ledger_restore_close(struct ledger_restore **restore)
{
    if (*restore == NULL)
        return;
    db_console_close(&(*restore)->console);
    ledger_batch_release(&(*restore)->batch);
    free(*restore);
    *restore = NULL;
}

enum apm_err ledger_restore_commit(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    struct error_detail why;
    MUST(ledger_batch_n_blocks(&restore->batch) == 0);
    return explained(db_console_commit(restore->console, &why), &why, ret_error);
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
        const struct db_query query = {step, strchr(step->sql, '$') != NULL, {db_limit(param)}};
        err = ask(restore, query, NULL, error);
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

/* ---- adding rows ---- */

static enum apm_err write_batch(struct ledger_restore *restore, struct ledger_error *error)
{
    struct db_query queries[LEDGER_BATCH_QUERIES_MAX];
    uint32_t n = ledger_batch_queries(&restore->batch, restore->fence, queries);
    enum apm_err err = APM_OK;
    for (uint32_t i = 0; i < n && err == APM_OK; i++)
        err = ask(restore, queries[i], NULL, error);
    ledger_batch_clear(&restore->batch);
    return err;
}

enum apm_err ledger_restore_block(struct ledger_restore *restore, const struct ledger_row *row,
                                  struct span ids, struct ledger_error *ret_error)
{
    enum apm_err err = ask(restore, ledger_write_block(restore->fence, row), NULL, ret_error);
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
                               NULL, ret_error)
                         : err;
}

enum apm_err ledger_restore_settle(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    enum apm_err err = write_batch(restore, ret_error);
    return err == APM_OK
               ? run(restore, "ANALYZE block, committed, segment, bundle_index", ret_error)
               : err;
}
