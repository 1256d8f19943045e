/*
 * Shows by use that a connection works, and keeps the symptoms if it does not.
 *
 * An idle connection sends an empty request, which also keeps the server from ending its session.
 * The one with the fence commits a write if its owner has not done so lately. That write is the
 * row lock with which every real transaction begins: it needs the same right, goes to the log and
 * waits for a synchronous standby, but changes no row and blocks no other writer.
 */
#include "common/platform/db/db_conn.h"

#include "common/platform/os/beat.h"
#include "common/pure/base/one_line.h"

constexpr unsigned PROBE_MS = 15000;
/* An answer that takes longer is looked into. */
constexpr unsigned SLOW_MS = 3000;
/* Longer than a connection waits before it tries again. */
constexpr unsigned FAILURE_MEMORY_MS = 12000;

/* On the node's beat, when its services wake up anyway. */
static uint64_t beat_after_ms(const struct db *db, uint64_t then_ms, uint64_t period_ms)
{
    return beat_next_ms(db->node, then_ms + period_ms - DB_PING_MS / 2, DB_PING_MS);
}

static uint64_t write_due_ms(const struct db *db)
{
    return db->setup.fence != nullptr ? beat_after_ms(db, db->committed_ms, PROBE_MS) : UINT64_MAX;
}

uint64_t db_probe_deadline_ms(const struct db *db)
{
    return db->is_suspect ? 0
                          : min_u64(beat_after_ms(db, db->used_ms, DB_PING_MS), write_due_ms(db));
}

/* The next connection finds out what has become of the epoch. */
static void on_probe(void *context, enum apm_err err, const struct db_rows *rows)
{
    if (err == APM_OK && db_rows_n(rows) != 1)
        db_give_up(context, APM_ERR_DB_UNREACHABLE, "the fence has another epoch");
}

static void send_write(struct db *db)
{
    const struct db_param epoch = db_u64(db->epoch);
    struct db_bound bound;

    db->committed_ms = db->now_ms;
    db_bind(&epoch, 1, &bound);
    db_expect(db, DB_ASKED_STATEMENT, on_probe, db);
    if (PQsendQueryParams(db->conn, db->probe_sql, 1, nullptr, bound.values, bound.lengths,
                          bound.formats, 1) != 1)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
}

void db_probe_turn(struct db *db)
{
    if (!db_is_up(db) || db->n_pending > 0 || db->now_ms < db_probe_deadline_ms(db))
        return;
    if (db->setup.fence != nullptr && (db->is_suspect || db->now_ms >= write_due_ms(db)))
        send_write(db);
    db_flush(db);
}

/* The owner may ask something first, and only then repeat what has failed. */
void db_probe_note_answered(struct db *db)
{
    db->used_ms = db->now_ms;
    if (db->n_pending == 0 || db->now_ms >= db->up_since_ms + db->setup.timeout_ms)
        db->is_suspect = false;
}

void db_probe_note_committed(struct db *db)
{
    db->committed_ms = db->now_ms;
    db->is_suspect = false;
}

void db_probe_note_error(struct db *db, enum apm_err err, const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const bool is_first = !db->must_drop;

    db_give_up(db, err, db_reason(result));
    /* Class 57 is an operator's intervention, such as a restart. */
    if (!is_first || state == nullptr || strncmp(state, "57", 2) == 0)
        return;
    one_line(state, db->symptoms.state, sizeof(db->symptoms.state));
    db->keeps_failing = db->failed_ms != 0 && db->now_ms < db->failed_ms + FAILURE_MEMORY_MS;
    db->failed_ms = db->now_ms;
}

/* A connection that is up again has yet to show that what failed now works. */
bool db_has_symptoms(const struct db *db, uint64_t now_ms, struct db_symptoms *ret_symptoms)
{
    const bool is_slow = db->n_pending > 0 && db->heard_ms != 0 && now_ms >= db->heard_ms + SLOW_MS;
    const bool has_failed = !db_is_up(db) || db->is_suspect ||
                            (db->keeps_failing && now_ms < db->failed_ms + FAILURE_MEMORY_MS);

    if (!is_slow && !has_failed)
        return false;
    *ret_symptoms = has_failed ? db->symptoms : (struct db_symptoms){.known = DB_CAUSE_NONE};
    ret_symptoms->is_slow = is_slow;
    return true;
}
