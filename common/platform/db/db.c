/* Connecting, waiting, dropping. */
#include "common/platform/db/db_conn.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db_open.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/one_line.h"

constexpr unsigned BACKOFF_MIN_MS = 100;
constexpr unsigned BACKOFF_MAX_MS = 5000;

struct db *db_new(const struct db_setup *setup)
{
    struct db *db = mem_new(1, sizeof(*db));
    db->setup = *setup;
    db->setup.conninfo = db->conninfo = mem_strdup(setup->conninfo);
    db->setup.node = db->node = mem_strdup(setup->node);
    if (setup->timeout_ms == 0)
        db->setup.timeout_ms = DB_TIMEOUT_MS;
    if (setup->birth_us == nullptr)
        db->setup.birth_us = &db->birth_us;
    if (setup->fence != nullptr)
        db->probe_sql = mem_printf(DB_HOLD_FENCE("%s"), setup->fence);
    db->state = DB_WAITING;
    db->backoff_ms = BACKOFF_MIN_MS;
    db->random = setup->seed | 1;
    db->error = APM_ERR_DB_UNREACHABLE;
    (void)snprintf(db->detail, sizeof(db->detail), "not connected yet");
    return db;
}

void db_destroy(struct db **db)
{
    if (*db == nullptr)
        return;
    db_open_end(&(*db)->connecting);
    PQfinish((*db)->conn);
    free((*db)->conninfo);
    free((*db)->node);
    free((*db)->probe_sql);
    free(*db);
    *db = nullptr;
}

bool db_is_final(enum apm_err err)
{
    return err == APM_ERR_FENCED || err == APM_ERR_SCHEMA_VERSION || err == APM_ERR_CONFIG;
}

bool db_is_up(const struct db *db)
{
    return db->state == DB_UP && !db->must_drop;
}

const char *db_detail(const struct db *db)
{
    return db_is_up(db) ? "" : db->detail;
}

enum apm_err db_last_error(const struct db *db)
{
    return db_is_up(db) ? APM_OK : db->error;
}

uint64_t db_fence_epoch(const struct db *db)
{
    return db->epoch;
}

int db_fd(const struct db *db)
{
    if (db->connecting != nullptr)
        return db_open_fd(db->connecting);
    return db->conn == nullptr ? -1 : PQsocket(db->conn);
}

short db_events(const struct db *db)
{
    return db->wants_write ? POLLIN | POLLOUT : POLLIN;
}

uint64_t db_deadline_ms(const struct db *db)
{
    if (db->must_drop)
        return 0;
    switch (db->state) {
    case DB_WAITING:
        return db->retry_at_ms;
    case DB_CONNECTING:
        return db_connect_deadline_ms(db);
    case DB_SESSION:
    case DB_UP:
        if (db->n_pending == 0)
            return db->state == DB_UP ? db_probe_deadline_ms(db) : UINT64_MAX;
        return db->heard_ms == 0 ? 0 : db->heard_ms + db->setup.timeout_ms;
    case DB_STOPPED:
        break;
    }
    return UINT64_MAX;
}

/* Full jitter, so that four services do not reconnect to a restarted server at once. */
static void schedule_retry(struct db *db)
{
    db->random ^= db->random << 13;
    db->random ^= db->random >> 7;
    db->random ^= db->random << 17;
    db->retry_at_ms = db->now_ms + BACKOFF_MIN_MS / 2 + db->random % db->backoff_ms;
    db->backoff_ms = db->backoff_ms * 2 < BACKOFF_MAX_MS ? db->backoff_ms * 2 : BACKOFF_MAX_MS;
}

const char *db_reason(const PGresult *result)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    /* A statement that we prepared is unknown, or one that we did not is known. */
    if (state != nullptr && (strcmp(state, "26000") == 0 || strcmp(state, "42P05") == 0))
        return DB_POOLED_TEXT;
    /* A table or column is gone. The whole message would go on to quote our statement. */
    if (state != nullptr && (strcmp(state, "42P01") == 0 || strcmp(state, "42703") == 0))
        return PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    return PQresultErrorMessage(result);
}

void db_give_up(struct db *db, enum apm_err err, const char *detail)
{
    if (db->must_drop)
        return;
    db->must_drop = true;
    db->error = err;
    one_line(detail, db->detail, sizeof(db->detail));
    db->symptoms = (struct db_symptoms){.known = DB_CAUSE_NONE};
    one_line(detail, db->symptoms.detail, sizeof(db->symptoms.detail));
}

void db_give_up_for(struct db *db, enum db_cause cause, enum apm_err err, const char *detail)
{
    if (db->must_drop)
        return;
    db_give_up(db, err, detail);
    db->symptoms.known = cause;
}

static void drop(struct db *db)
{
    /* A server that accepts the connection and then refuses every write (a full disk) must not be
     * tried at the shortest interval for ever. */
    if (db->state == DB_UP && db->now_ms - db->up_since_ms >= BACKOFF_MAX_MS)
        db->backoff_ms = BACKOFF_MIN_MS;
    db_open_end(&db->connecting);
    PQfinish(db->conn);
    db->conn = nullptr;
    db->state = db_is_final(db->error) ? DB_STOPPED : DB_WAITING;
    db->wants_write = false;
    db->heard_ms = 0;
    schedule_retry(db);
    db_call_off(db);
    db->must_drop = false;
    db->is_suspect = true;
    db->bumped = 0;
    if (db->setup.on_down != nullptr)
        db->setup.on_down(db->setup.context, db->error);
    if (db->state == DB_STOPPED && db->setup.on_failed != nullptr)
        db->setup.on_failed(db->setup.context, db->error, db->detail);
}

static void connect_step(struct db *db)
{
    if (!db_connect_step(db))
        return;
    db->state = DB_SESSION;
    db->step = 0;
    db_session_start(db);
}

void db_set_up(struct db *db)
{
    db->state = DB_UP;
    db->up_since_ms = db->used_ms = db->committed_ms = db->now_ms;
    db->error = APM_OK;
    if (db->setup.on_up != nullptr)
        db->setup.on_up(db->setup.context);
}

/* A server that is silent with work in flight counts as gone, whatever TCP reports:
 * statement_timeout cannot fire on a dead host. The time that an answer's callback has just taken
 * does not count. */
static void check_silence(struct db *db)
{
    if (db->n_pending == 0)
        db->heard_ms = 0;
    else if (db->heard_ms == 0)
        db->heard_ms = db->now_ms;
    else if (db->heard_ms == db->now_ms)
        db->heard_ms = clock_mono_ms();
    else if (db->now_ms >= db->heard_ms + db->setup.timeout_ms && !db->must_drop) {
        db_give_up(db, APM_ERR_DB_UNREACHABLE, "the server does not answer");
        db->symptoms.has_timed_out = true;
    }
}

static void session_step(struct db *db)
{
    if (PQconsumeInput(db->conn) != 1) {
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
        return;
    }
    db_take_answers(db);
    db_probe_turn(db);
    int unsent = PQflush(db->conn);
    if (unsent < 0)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
    db->wants_write = unsent == 1;
    check_silence(db);
}

void db_ready(struct db *db, uint64_t now_ms)
{
    db->now_ms = now_ms;
    switch (db->state) {
    case DB_WAITING:
        if (now_ms < db->retry_at_ms)
            break;
        db->state = DB_CONNECTING;
        db_connect_start(db);
        break;
    case DB_CONNECTING:
        connect_step(db);
        break;
    case DB_SESSION:
    case DB_UP:
        session_step(db);
        break;
    case DB_STOPPED:
        break;
    }
    if (db->must_drop)
        drop(db);
}
