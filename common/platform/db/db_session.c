/*
 * What happens between libpq's handshake and `up`: check the settings and the schema version,
 * take the fence (db_fence.c), prepare the statements. One pipeline for each step; the next step
 * starts when the server has answered the last.
 */
#include "common/platform/db/db_conn.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void db_ask(struct db *db, enum db_pending_kind kind, const char *sql, const char *param)
{
    db_expect(db, kind, nullptr, nullptr);
    const char *const params[] = {param};
    int n_params = param == nullptr ? 0 : 1;
    if (PQsendQueryParams(db->conn, sql, n_params, nullptr, params, nullptr, nullptr, 0) != 1)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
}

static_assert(DB_IDLE_SESSION_MS == 30000, "db_session_start sets it");

/* The session's own settings win over what was set for role and database. A
 * transaction left open by a frozen process would hold the fence row's lock, and
 * the session of a host that died, or one that a proxy keeps open, would hold the advisory lock and
 * a connection for hours. Every statement of
 * ours is meant to go by an index; a plan is made once, perhaps while a table is empty and
 * reading all of it is cheapest, and has to do when it holds millions of rows. A bitmap would be
 * read to its end for a page of 500 rows. The planner takes the high cost of what is switched off
 * for that of a long query, and would compile it first: a third of a second, for one row. */
void db_session_start(struct db *db)
{
    db->is_heap_wide = false;
    db_ask(db, DB_ASKED_SETTINGS,
           "SELECT current_setting('synchronous_commit'),"
           " current_setting('fsync'), current_setting('full_page_writes'),"
           " set_config('idle_in_transaction_session_timeout', '10s', false),"
           " set_config('idle_session_timeout', '30s', false),"
           " CASE WHEN version() ~ 'linux|bsd|darwin'" /* a server on Windows refuses it */
           " THEN set_config('client_connection_check_interval', '5s', false) END,"
           " set_config('tcp_keepalives_idle', '10', false),"
           " set_config('tcp_keepalives_interval', '5', false),"
           " set_config('tcp_keepalives_count', '3', false),"
           " set_config('plan_cache_mode', $1, false),"
           " set_config('jit', 'off', false),"
           " set_config('enable_seqscan', 'off', false),"
           " set_config('enable_bitmapscan', 'off', false),"
           " set_config('enable_hashjoin', 'off', false),"
           " set_config('enable_mergejoin', 'off', false),"
           " to_regclass('fence') IS NOT NULL, pg_backend_pid()",
           db->setup.plans_once ? "force_generic_plan" : "auto");
    /* The time of the first migration identifies a database, also in its replicas and dumps. */
    db_ask(db, DB_ASKED_VERSION,
           "SELECT coalesce(max(version), 0),"
           " (extract(epoch FROM min(applied_at)) * 1000000)::bigint FROM schema_migration",
           nullptr);
    db_flush(db);
}

bool db_is_text_at(const PGresult *result, int column, const char *text)
{
    return strcmp(PQgetvalue(result, 0, column), text) == 0;
}

uint64_t db_number_at(const PGresult *result, int column)
{
    return strtoull(PQgetvalue(result, 0, column), nullptr, 10);
}

/* A connection pooler hands each transaction to whichever session is free. Ours has settings, a
 * lock and prepared statements, and would lose them without a word. */
static bool is_pooled(const struct db *db, const PGresult *result)
{
    int last = PQnfields(result) - 1;
    return db_number_at(result, last) != (uint64_t)PQbackendPID(db->conn);
}

static void on_settings(struct db *db, const PGresult *result)
{
    bool is_durable = db_is_text_at(result, 0, "on") || db_is_text_at(result, 0, "remote_apply");

    db->has_tables = db_is_text_at(result, PQnfields(result) - 2, "t");
    if (!is_durable)
        db_give_up(db, APM_ERR_CONFIG,
                   "the server does not grant synchronous_commit = on to this session");
    else if (is_pooled(db, result))
        db_give_up(db, APM_ERR_CONFIG, DB_POOLED_TEXT);
    else if (!db_is_text_at(result, 1, "on"))
        db_give_up(db, APM_ERR_CONFIG,
                   "fsync is off: a power cut would lose votes; set fsync = on in postgresql.conf");
    else if (!db_is_text_at(result, 2, "on"))
        db_give_up(db, APM_ERR_CONFIG,
                   "full_page_writes is off: a power cut would corrupt tables; set "
                   "full_page_writes = on in postgresql.conf");
}

static void bad_version(struct db *db, uint64_t version)
{
    char detail[DB_DETAIL_MAX];
    const char *what = version < db->setup.schema_min ? "run `apm2 db migrate`"
                                                      : "this program is older: upgrade it";
    (void)snprintf(detail, sizeof(detail),
                   "the database's schema version is %" PRIu64 ", this program works with %" PRIu64
                   " to %" PRIu64 ": %s",
                   version, db->setup.schema_min, db->setup.schema_max, what);
    db_give_up(db, APM_ERR_SCHEMA_VERSION, detail);
}

/* The first migration creates the fence and records itself in one transaction. */
static void on_version(struct db *db, uint64_t version, uint64_t birth_us)
{
    if (version == 0 && db->has_tables)
        db_give_up_for(db, DB_CAUSE_INCOMPLETE, APM_ERR_DB_UNREACHABLE, DB_MIGRATIONS_LOST);
    else if (version >= db->setup.schema_min && version <= db->setup.schema_max)
        db_fence_on_birth(db, birth_us);
    else if (*db->setup.birth_us != 0 && birth_us != *db->setup.birth_us)
        db_fence_find_empty(db); /* its migrations may be under way */
    else
        bad_version(db, version);
}

/* After any other table was dropped, the service stays, so that the status can name the cause. */
static void refused(struct db *db, enum db_pending_kind kind, const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    bool is_undefined = state != nullptr && strncmp(state, "42P01", 5) == 0;
    if (is_undefined && kind == DB_ASKED_VERSION)
        on_version(db, 0, 0);
    else if (kind == DB_ASKED_PROMOTED)
        db_fence_on_promoted(db, false);
    else if (is_undefined && strstr(db_reason(result), "schema_text") != nullptr)
        db_give_up(db, APM_ERR_SCHEMA_VERSION,
                   "the table schema_text was dropped: `apm2 db migrate` makes it anew");
    else if (state != nullptr && strcmp(state, "42501") == 0)
        db_probe_note_error(db, APM_ERR_DENIED, result);
    else
        db_probe_note_error(db, APM_ERR_DB_UNREACHABLE, result);
}

void db_session_answer(struct db *db, enum db_pending_kind kind, const PGresult *result)
{
    ExecStatusType status = PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
        refused(db, kind, result);
        return;
    }
    switch (kind) {
    case DB_ASKED_SETTINGS:
        on_settings(db, result);
        break;
    case DB_ASKED_VERSION:
        on_version(db, db_number_at(result, 0), db_number_at(result, 1));
        break;
    case DB_ASKED_EPOCH:
    case DB_ASKED_LOCK:
    case DB_ASKED_MARK:
    case DB_ASKED_PROMOTED:
    case DB_ASKED_HOLDER:
    case DB_ASKED_END:
        db_fence_answer(db, kind, result);
        break;
    case DB_ASKED_BUMP:
        db->bumped = db_number_at(result, 0);
        break;
    case DB_ASKED_PREPARE:
    case DB_ASKED_STATEMENT:
    case DB_ASKED_BEGIN:
    case DB_ASKED_COMMIT:
    case DB_ASKED_SYNC:
        break;
    }
}

static void prepare(struct db *db, const char *name, const char *sql)
{
    db_expect(db, DB_ASKED_PREPARE, nullptr, nullptr);
    if (PQsendPrepare(db->conn, name, sql, 0, nullptr) != 1)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
}

static void ask_rest(struct db *db)
{
    /* Only the first connection of a process takes an epoch. Otherwise a later connection could
     * take it from the next owner. */
    if (db->setup.fence != nullptr && db->epoch == 0)
        db_fence_take(db);
    prepare(db, "begin", "BEGIN");
    prepare(db, "commit", "COMMIT");
    for (uint32_t i = 0; i < db->setup.n_statements; i++)
        prepare(db, db->setup.statements[i].name, db->setup.statements[i].sql);
    for (uint32_t i = 0; i < DB_SHARED_MAX; i++) {
        const struct db_statements *shared = db->setup.shared[i];
        for (uint32_t j = 0; shared != nullptr && j < shared->n; j++)
            prepare(db, shared->list[j].name, shared->list[j].sql);
    }
    db_flush(db);
}

void db_session_step_done(struct db *db)
{
    switch (db->step++) {
    case 0:
        if (db_fence_ask(db)) {
            db_flush(db);
            return;
        }
        db->step++;
        ask_rest(db);
        return;
    case 1:
        if (db_fence_ask_why(db))
            db_flush(db);
        else
            ask_rest(db);
        return;
    default:
        /* Not before: if a statement cannot be prepared, the new epoch is rolled back with it. */
        if (db->bumped != 0)
            db->epoch = db->bumped;
        db->bumped = 0;
        db_set_up(db);
    }
}
