/* Statements on their way, and the server's answers in the same order. */
#include "common/platform/db/db_conn.h"

#include "common/pure/base/must.h"

constexpr int LARGE_PARAM_BYTES = 256 * 1024;

static struct db_pending *head(struct db *db)
{
    return &db->pending[db->first_pending];
}

static void pop(struct db *db)
{
    db->first_pending = (db->first_pending + 1) % DB_PENDING_MAX;
    db->n_pending--;
}

void db_expect(struct db *db, enum db_pending_kind kind, db_done *done, void *context)
{
    MUST(db->n_pending < DB_PENDING_MAX);
    uint32_t at = (db->first_pending + db->n_pending) % DB_PENDING_MAX;
    db->pending[at] = (struct db_pending){.kind = kind, .done = done, .context = context};
    db->n_pending++;
}

/* ---- sending ---- */

static void sent(struct db *db, int is_queued)
{
    if (is_queued != 1)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
}

/* The server copies a large parameter several times. Its malloc returns the copies to the kernel
 * after each statement, and faults them in again for the next. But glibc keeps twice the size of
 * the largest piece that was ever freed, so a busy session builds and drops one value of 8 MiB. */
static void widen_heap(struct db *db)
{
    /* A constant count would make the planner build the value, and copy it. */
    static const char sql[] = "SELECT octet_length(repeat(repeat(' ', 1024), n))"
                              " FROM generate_series(8192, 8192) n";

    db->is_heap_wide = true;
    db_expect(db, DB_ASKED_STATEMENT, nullptr, nullptr);
    sent(db, PQsendQueryParams(db->conn, sql, 0, nullptr, nullptr, nullptr, nullptr, 1));
}

static void send_prepared(struct db *db, const char *name, const struct db_call *call)
{
    struct db_bound bound;

    MUST(db->state == DB_UP);
    db_bind(call->params, call->n_params, &bound);
    for (uint32_t i = 0; i < call->n_params; i++)
        if (bound.lengths[i] >= LARGE_PARAM_BYTES && !db->is_heap_wide)
            widen_heap(db);
    db_expect(db, DB_ASKED_STATEMENT, call->done, call->context);
    sent(db, PQsendQueryPrepared(db->conn, name, (int)call->n_params, bound.values, bound.lengths,
                                 bound.formats, 1));
}

void db_run(struct db *db, const struct db_call *call)
{
    MUST(call->statement < db->setup.n_statements);
    send_prepared(db, db->setup.statements[call->statement].name, call);
}

void db_send(struct db *db, struct db_query query, db_done *done, void *context)
{
    const struct db_call call = {
        .n_params = query.n_params, .params = query.params, .done = done, .context = context};
    send_prepared(db, query.statement->name, &call);
}

void db_flush(struct db *db)
{
    db_expect(db, DB_ASKED_SYNC, nullptr, nullptr);
    sent(db, PQpipelineSync(db->conn));
    db->wants_write = PQflush(db->conn) == 1;
}

void db_begin(struct db *db)
{
    MUST(db->state == DB_UP);
    db_expect(db, DB_ASKED_BEGIN, nullptr, nullptr);
    sent(db, PQsendQueryPrepared(db->conn, "begin", 0, nullptr, nullptr, nullptr, 1));
}

void db_commit(struct db *db, db_done *done, void *context)
{
    db_expect(db, DB_ASKED_COMMIT, done, context);
    sent(db, PQsendQueryPrepared(db->conn, "commit", 0, nullptr, nullptr, nullptr, 1));
    db_flush(db);
}

/* ---- answers ---- */

/* A warning while committing means the commit may not be what it says: a
 * cancelled wait for a standby commits here only, a COMMIT outside a transaction
 * commits nothing. */
void db_on_notice(void *context, const PGresult *notice)
{
    struct db *db = context;
    const char *severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
    bool is_warning = severity != nullptr && strcmp(severity, "WARNING") == 0;
    if (is_warning && db->n_pending > 0 && head(db)->kind == DB_ASKED_COMMIT)
        db->commit_warned = true;
}

static enum apm_err failure_of(const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    if (state == nullptr)
        return APM_ERR_DB_UNREACHABLE; /* libpq's own: the connection broke */
    if (strcmp(state, "42501") == 0)
        return APM_ERR_DENIED;
    if (strcmp(state, "53100") == 0)
        return APM_ERR_NO_SPACE;
    if (strncmp(state, "57P", 3) == 0 || strcmp(state, "25006") == 0)
        return APM_ERR_DB_UNREACHABLE; /* the server is going down, or has become read-only */
    return db_state_is_damage(state) ? APM_ERR_DB_DAMAGED : APM_ERR_DB_FAILED;
}

static enum apm_err judge(struct db *db, const struct db_pending *pending, const PGresult *result)
{
    ExecStatusType status = PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
        enum apm_err err = failure_of(result);
        db_probe_note_error(db, err, result);
        return err;
    }
    if (pending->kind != DB_ASKED_COMMIT)
        return APM_OK;
    /* PQcmdStatus wants a PGresult it may change; it does not. */
    bool is_committed = strcmp(PQcmdStatus((PGresult *)(uintptr_t)result), "COMMIT") == 0;
    if (is_committed && !db->commit_warned) {
        db_probe_note_committed(db);
        return APM_OK;
    }
    db->commit_warned = false;
    db_give_up(db, APM_ERR_DB_FAILED, "the server did not commit the transaction");
    return APM_ERR_DB_FAILED;
}

static void on_answer(struct db *db, const PGresult *result)
{
    struct db_pending *pending = head(db);
    pending->is_answered = true;

    if (pending->kind < DB_ASKED_STATEMENT) {
        db_session_answer(db, pending->kind, result);
        return;
    }
    enum apm_err err = judge(db, pending, result);
    struct db_rows rows = {.result = result};
    db_done *done = pending->done;
    pending->done = nullptr;
    if (done != nullptr)
        done(pending->context, err, err == APM_OK ? &rows : nullptr);
}

/* False when the answer at hand is not complete yet. */
static bool take_answer(struct db *db)
{
    PGresult *result = PQgetResult(db->conn);
    if (result == nullptr) {
        if (!head(db)->is_answered)
            return false;
        pop(db);
        return true;
    }
    if (PQresultStatus(result) == PGRES_PIPELINE_SYNC) {
        MUST(head(db)->kind == DB_ASKED_SYNC);
        pop(db);
        PQclear(result);
        if (db->state == DB_UP && !db->must_drop)
            db_probe_note_answered(db);
        else if (db->n_pending == 0 && !db->must_drop)
            db_session_step_done(db);
        return true;
    }
    on_answer(db, result);
    PQclear(result);
    return true;
}

void db_take_answers(struct db *db)
{
    uint32_t n_empty = 0;
    while (db->n_pending > 0 && !db->must_drop && n_empty < 2 && !PQisBusy(db->conn)) {
        db->heard_ms = db->now_ms;
        n_empty = take_answer(db) ? 0 : n_empty + 1;
    }
}

void db_call_off(struct db *db)
{
    while (db->n_pending > 0) {
        struct db_pending pending = *head(db);
        pop(db);
        if (pending.done != nullptr)
            pending.done(pending.context, APM_ERR_DB_UNREACHABLE, nullptr);
    }
}
