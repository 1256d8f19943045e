#include "common/platform/ledger/ledger_restore.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define FENCE "apm2-consensus"
#define PARAMS_MAX 17

/* The new epoch of the fence keeps out whoever believes that the database is still its own. */
static const char take_sql[] = "UPDATE fence SET epoch = epoch + 1 WHERE service = '" FENCE "'";
static const char chain_sql[] = "SELECT chain FROM chain WHERE id = 1";
/* A damaged row may stand at any height. */
static const char *const cut_sql[] = {
    /* first: the blocks themselves */
    "DELETE FROM block WHERE id IN (SELECT block FROM committed"
    " WHERE height > $1::bigint OR height < 1"
    " EXCEPT SELECT block FROM committed WHERE height BETWEEN 1 AND $1::bigint)",
    "DELETE FROM committed WHERE height > $1::bigint OR height < 1",
    "DELETE FROM segment WHERE height > $1::bigint OR height < 1",
    "DELETE FROM bundle_index WHERE height > $1::bigint OR height < 1",
};
/* The same names, in front of the real ones. The views are read first: their text then names
 * whatever table comes first. */
static const char try_sql[] =
    "DO $$ DECLARE name text; names text[] := '{block_v1,segment_v1,bundle_v1,epoch_v1}';"
    " texts text[]; BEGIN"
    " SELECT array_agg(pg_get_viewdef(v::regclass) ORDER BY i) INTO texts"
    " FROM unnest(names) WITH ORDINALITY AS u (v, i);"
    " FOREACH name IN ARRAY '{block,committed,segment,bundle_index,epoch_proof}'::text[] LOOP"
    " EXECUTE format('CREATE TEMP TABLE %I (LIKE public.%I INCLUDING ALL)', name, name);"
    " END LOOP;"
    " FOR i IN 1 .. array_length(names, 1) LOOP"
    " EXECUTE format('CREATE TEMP VIEW %I AS %s', names[i], texts[i]);"
    " END LOOP; END $$";
static const char *const set_aside_sql[] = {
    "CREATE TEMP TABLE own_block ON COMMIT DROP AS SELECT b.* FROM block b"
    " JOIN committed c ON c.block = b.id WHERE c.height > $1::bigint",
    "CREATE TEMP TABLE own_segment ON COMMIT DROP AS"
    " SELECT * FROM segment WHERE height > $1::bigint",
    "CREATE TEMP TABLE own_index ON COMMIT DROP AS"
    " SELECT * FROM bundle_index WHERE height > $1::bigint",
    "CREATE TEMP TABLE own_committed ON COMMIT DROP AS"
    " SELECT * FROM committed WHERE height > $1::bigint",
};
static const char *const put_back_sql[] = {
    "INSERT INTO block SELECT * FROM own_block ON CONFLICT DO NOTHING",
    "INSERT INTO segment SELECT * FROM own_segment ON CONFLICT DO NOTHING",
    "INSERT INTO bundle_index SELECT * FROM own_index ON CONFLICT DO NOTHING",
    "INSERT INTO committed SELECT * FROM own_committed ON CONFLICT DO NOTHING",
};
static const char block_sql[] =
    "WITH body AS (INSERT INTO block (id, epoch, term, seq, height, parent, proposal, n_bundles,"
    " bundles, n_bytes) VALUES ($1::bytea, $2::bigint, $3::bigint, $4::bigint, $5::bigint,"
    " $6::bytea, $7::bytea, $8::bigint, $9::bytea, $10::bigint)),"
    " result AS (INSERT INTO committed (height, block, proof, outcomes, state_root, authority_root,"
    " ledger_root, time_ms) VALUES ($5::bigint, $1::bytea, $11::bytea, $12::bytea, $13::bytea,"
    " $14::bytea, $15::bytea, $16::bigint))"
    " INSERT INTO bundle_index (bundle, height, position)"
    " SELECT substr($17::bytea, (32 * i + 1)::int, 32), $5::bigint, i"
    " FROM generate_series(0, $8::bigint - 1) AS i ON CONFLICT (bundle) DO NOTHING";
static const char segment_sql[] =
    "INSERT INTO segment (height, namespace, first_seq, n_records, chain, tree_root)"
    " VALUES ($1::bigint, $2::text, $3::bigint, $4::bigint, $5::bytea, $6::bytea)";
static const char epoch_sql[] =
    "INSERT INTO epoch_proof (epoch, proof) VALUES ($1::bigint, $2::bytea)"
    " ON CONFLICT (epoch) DO UPDATE SET proof = excluded.proof";

struct ledger_restore {
    struct db_console *console;
};

static enum apm_err finish(struct ledger_restore *restore, PGresult *result,
                           struct ledger_error *error)
{
    ExecStatusType status = PQresultStatus(result);
    struct error_detail why;
    enum apm_err err = APM_OK;
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
        err = db_console_error(restore->console, result, &why);
        (void)ledger_fail(error, err, "database: %s", why.text);
    }
    PQclear(result);
    return err;
}

static enum apm_err run(struct ledger_restore *restore, const char *sql, struct ledger_error *error)
{
    return finish(restore, db_console_run(restore->console, sql), error);
}

static PGresult *ask(struct ledger_restore *restore, const char *sql, const struct db_param *params,
                     int n)
{
    uint64_t numbers[PARAMS_MAX];
    const char *values[PARAMS_MAX];
    int lengths[PARAMS_MAX], formats[PARAMS_MAX];
    MUST(n <= PARAMS_MAX);
    for (int i = 0; i < n; i++) {
        bool is_number = params[i].type == DB_U64;
        bool is_empty = params[i].type != DB_NULL && params[i].bytes.size == 0;
        numbers[i] = htobe64(params[i].u64);
        values[i] = is_number  ? (const char *)&numbers[i]
                    : is_empty ? ""
                               : (const char *)params[i].bytes.data;
        lengths[i] = is_number ? (int)sizeof(numbers[i]) : (int)params[i].bytes.size;
        formats[i] = 1;
    }
    const struct db_console_call call = {sql, n, values, lengths, formats};
    return db_console_call(restore->console, &call);
}

/* ---- begin and end ---- */

static enum apm_err take(struct ledger_restore *restore, struct ledger_error *error)
{
    char sql[96];
    (void)snprintf(sql, sizeof(sql), "SELECT pg_try_advisory_xact_lock(%" PRId64 ")",
                   db_fence_lock(FENCE));
    PGresult *result = db_console_run(restore->console, sql);
    bool is_busy =
        PQntuples(result) == 1 && strcmp(PQgetvalue(result, 0, 0), "t") != 0; /* NULL: no rows */
    enum apm_err err = finish(restore, result, error);
    if (err == APM_OK && is_busy)
        return ledger_fail(error, APM_ERR_BUSY, "the node's consensus is running");
    return err == APM_OK ? run(restore, take_sql, error) : err;
}

static enum apm_err check_chain(struct ledger_restore *restore, const struct hash *chain,
                                struct ledger_error *error)
{
    PGresult *result = ask(restore, chain_sql, NULL, 0);
    bool is_other = PQntuples(result) == 1 &&
                    !span_eq(span_of(PQgetvalue(result, 0, 0), (size_t)PQgetlength(result, 0, 0)),
                             hash_span(chain));
    enum apm_err err = finish(restore, result, error);
    if (err == APM_OK && is_other)
        return ledger_fail(error, APM_ERR_GENESIS, "the database holds another chain");
    return err;
}

/* Connects, and runs what the transaction begins with. */
static enum apm_err begin(const struct db_console_setup *setup, const char *sql,
                          struct ledger_restore **ret_restore, struct ledger_error *error)
{
    struct ledger_restore *restore = mem_new(1, sizeof(*restore));
    struct error_detail why;
    *ret_restore = restore;
    enum apm_err err = db_console_open(setup, &restore->console, &why);
    if (err != APM_OK)
        return ledger_fail(error, err, "database: %s", why.text);
    return run(restore, sql, error);
}

enum apm_err ledger_restore_open(const struct db_console_setup *setup, const struct hash *chain,
                                 struct ledger_restore **ret_restore,
                                 struct ledger_error *ret_error)
{
    enum apm_err err = begin(setup, "SET synchronous_commit = on; BEGIN", ret_restore, ret_error);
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
    free(*restore);
    *restore = NULL;
}

enum apm_err ledger_restore_commit(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    PGresult *result = db_console_run(restore->console, "COMMIT");
    /* After a failed statement the server answers with success, and another tag. */
    bool is_undone =
        PQresultStatus(result) == PGRES_COMMAND_OK && strcmp(PQcmdStatus(result), "COMMIT") != 0;
    enum apm_err err = finish(restore, result, ret_error);
    return is_undone
               ? ledger_fail(ret_error, APM_ERR_DB_FAILED, "database: the server did not commit")
               : err;
}

/* ---- in between ---- */

struct ledger_scan *ledger_restore_read(struct ledger_restore *restore)
{
    return ledger_scan_on(restore->console);
}

/* Each of them with a height. */
static enum apm_err run_all(struct ledger_restore *restore, const char *const *sql, size_t n,
                            uint64_t height, struct ledger_error *error)
{
    const struct db_param param = db_limit(height);
    enum apm_err err = APM_OK;
    for (size_t i = 0; i < n && err == APM_OK; i++)
        err = finish(restore, ask(restore, sql[i], &param, 1), error);
    return err;
}

enum apm_err ledger_restore_cut(struct ledger_restore *restore, uint64_t height,
                                struct ledger_error *ret_error)
{
    return run_all(restore, cut_sql, N_ELEMENTS(cut_sql), height, ret_error);
}

enum apm_err ledger_restore_cut_epochs(struct ledger_restore *restore, uint64_t epoch,
                                       struct ledger_error *ret_error)
{
    static const char *const sql = "DELETE FROM epoch_proof WHERE epoch > $1::bigint";
    return run_all(restore, &sql, 1, epoch, ret_error);
}

enum apm_err ledger_restore_reopen(struct ledger_restore *restore, uint64_t height,
                                   struct ledger_error *ret_error)
{
    return run_all(restore, cut_sql + 1, N_ELEMENTS(cut_sql) - 1, height, ret_error);
}

enum apm_err ledger_restore_set_aside(struct ledger_restore *restore, uint64_t height,
                                      bool *ret_any, struct ledger_error *ret_error)
{
    enum apm_err err =
        run_all(restore, set_aside_sql, N_ELEMENTS(set_aside_sql), height, ret_error);
    if (err != APM_OK)
        return err;
    PGresult *result = db_console_run(restore->console, "SELECT 1 FROM own_committed LIMIT 1");
    *ret_any = PQntuples(result) == 1;
    return finish(restore, result, ret_error);
}

enum apm_err ledger_restore_put_back(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    enum apm_err err = APM_OK;
    for (size_t i = 0; i < N_ELEMENTS(put_back_sql) && err == APM_OK; i++)
        err = run(restore, put_back_sql[i], ret_error);
    return err;
}

enum apm_err ledger_restore_clear(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    return run(restore, "TRUNCATE block, committed, segment, bundle_index", ret_error);
}

enum apm_err ledger_restore_settle(struct ledger_restore *restore, struct ledger_error *ret_error)
{
    return run(restore, "ANALYZE block, committed, segment, bundle_index", ret_error);
}

enum apm_err ledger_restore_block(struct ledger_restore *restore, const struct ledger_row *row,
                                  struct span ids, struct ledger_error *ret_error)
{
    const struct db_param params[] = {
        db_hash(&row->block),
        db_u64(row->rank.epoch),
        db_u64(row->rank.term),
        db_u64(row->rank.seq),
        db_u64(row->height),
        db_hash(&row->parent),
        db_bytes(row->proposal),
        db_u64(row->n_bundles),
        db_bytes(row->bundles),
        db_u64(row->n_bytes),
        db_bytes_or_null(row->proof),
        db_bytes(row->outcomes),
        db_hash(&row->state_root),
        db_hash(&row->authority_root),
        db_hash(&row->ledger_root),
        db_u64(row->time_ms),
        db_bytes(ids),
    };
    return finish(restore, ask(restore, block_sql, params, N_ELEMENTS(params)), ret_error);
}

enum apm_err ledger_restore_segment(struct ledger_restore *restore,
                                    const struct ledger_segment_row *row,
                                    struct ledger_error *ret_error)
{
    const struct db_param params[] = {
        db_u64(row->height),    db_text(row->space),  db_u64(row->first_seq),
        db_u64(row->n_records), db_hash(&row->chain), db_hash(&row->tree_root),
    };
    return finish(restore, ask(restore, segment_sql, params, N_ELEMENTS(params)), ret_error);
}

enum apm_err ledger_restore_epoch(struct ledger_restore *restore, uint64_t epoch, struct span proof,
                                  struct ledger_error *ret_error)
{
    const struct db_param params[] = {db_u64(epoch), db_bytes(proof)};
    return finish(restore, ask(restore, epoch_sql, params, N_ELEMENTS(params)), ret_error);
}
