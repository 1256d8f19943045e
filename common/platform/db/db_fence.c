/*
 * The part of a session's start that decides whether this process may write here: is this still the
 * database that it knows, does the fence still have its epoch, and who holds the service's lock?
 */
#include "common/platform/db/db_conn.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/platform/db/db_schema.h"
#include "common/pure/base/hash.h"

#define LOCK_KEY DB_SCHEMA_LOCK("$1::bigint")
#define EMPTY_TEXT "an empty database has taken the place of this node's"
#define OLDER_TEXT "an older copy has taken the place of this node's database"

static const char holder_sql[] =
    "SELECT pid, application_name = current_setting('application_name') AND usename = session_user,"
    " wait_event_type = 'Client', state = 'idle',"
    " (extract(epoch FROM state_change) * 1000000)::bigint,"
    " greatest(extract(epoch FROM clock_timestamp() - state_change) * 1000, 0)::bigint,"
    " application_name FROM pg_locks JOIN pg_stat_activity USING (pid)"
    " WHERE locktype = 'advisory' AND granted AND objsubid = 1 AND database = datid"
    " AND datname = current_database() AND (classid::bigint << 32 | objid::bigint) = " LOCK_KEY;

int64_t db_fence_lock(const char *service)
{
    struct hash digest = hash_bytes(span_of(service, strlen(service)));
    int64_t lock;
    memcpy(&lock, digest.b, sizeof(lock));
    return lock;
}

static void ask_about_lock(struct db *db, enum db_pending_kind kind, const char *sql)
{
    char key[32];

    (void)snprintf(key, sizeof(key), "%" PRId64, db_fence_lock(db->setup.fence));
    db_ask(db, kind, sql, key);
}

/* ---- is it the same database? ---- */

/* What the service holds in memory does not fit such a database, so it has to start again. With
 * this error, its supervisor first runs the migrations. */
void db_fence_find_empty(struct db *db)
{
    db_give_up_for(db, DB_CAUSE_REPLACED, APM_ERR_SCHEMA_VERSION, EMPTY_TEXT);
}

/* A restart would adopt that database, so the service stays and waits for its own. */
static void find_foreign(struct db *db)
{
    db_give_up_for(db, DB_CAUSE_FOREIGN, APM_ERR_DB_UNREACHABLE,
                   "it is not the one with which this service started, and another node or cluster "
                   "has used it");
}

void db_fence_on_birth(struct db *db, uint64_t birth_us)
{
    if (*db->setup.birth_us == 0)
        *db->setup.birth_us = birth_us;
    db->is_stranger = birth_us != *db->setup.birth_us;
    if (db->is_stranger && db->setup.fence == nullptr)
        find_foreign(db);
}

static void on_epoch(struct db *db, const PGresult *result)
{
    const uint64_t epoch = PQntuples(result) == 1 ? db_number_at(result, 0) : 0;

    if (db->is_stranger && epoch == 0)
        db_fence_find_empty(db);
    else if (db->is_stranger)
        find_foreign(db);
    else if (PQntuples(result) != 1)
        db_give_up(db, APM_ERR_SCHEMA_VERSION, DB_ROW_DELETED("fence"));
    else if (db->epoch != 0 && epoch > db->epoch)
        db_give_up(db, APM_ERR_FENCED, DB_FENCED_TEXT);
    else if (epoch < db->epoch)
        db->is_older = true;
}

static void on_mark(struct db *db, const PGresult *result)
{
    const uint64_t least = db->least[db->n_marks_seen++];

    if (PQntuples(result) == 1 && db_number_at(result, 0) < least)
        db->is_older = true;
}

/* A replica may lag when it is promoted. That is routine, so it has no cause to report. */
void db_fence_on_promoted(struct db *db, bool is_promoted)
{
    if (is_promoted)
        db_give_up(db, APM_ERR_SCHEMA_VERSION,
                   "the server has failed over to a replica that lacks the newest writes, so this "
                   "service starts again");
    else
        db_give_up_for(db, DB_CAUSE_REPLACED, APM_ERR_SCHEMA_VERSION, OLDER_TEXT);
}

/* ---- who holds the lock? ---- */

static void await_holder(struct db *db, uint64_t pid)
{
    char detail[DB_DETAIL_MAX];

    (void)snprintf(detail, sizeof(detail),
                   "session %" PRIu64 " holds this service's lock, and has shown no sign of life",
                   pid);
    db_give_up_for(db, DB_CAUSE_OLD_SESSION, APM_ERR_DB_UNREACHABLE, detail);
}

static void refuse_for_holder(struct db *db, const PGresult *result)
{
    char detail[DB_DETAIL_MAX];

    (void)snprintf(detail, sizeof(detail),
                   "another process holds this node's database: session %s (%s)",
                   PQgetvalue(result, 0, 0), PQgetvalue(result, 0, 6));
    db_give_up(db, APM_ERR_FENCED, detail);
}

/* Only when the earlier session has ended is it settled what its last transaction did. So this
 * connection is given up in any case, and a later one gets the lock. */
static void on_holder(struct db *db, const PGresult *result)
{
    if (PQntuples(result) == 0) {
        db_give_up(db, APM_ERR_DB_UNREACHABLE, "the lock of this service was not free yet");
        return;
    }
    const struct db_holder holder = {
        .pid = db_number_at(result, 0),
        .is_namesake = db_is_text_at(result, 1, "t"),
        .awaits_client = db_is_text_at(result, 2, "t"),
        .is_idle = db_is_text_at(result, 3, "t"),
        .changed_us = db_number_at(result, 4),
        .silent_ms = db_number_at(result, 5),
    };
    db->lock_wait.has_epoch = db->epoch != 0;
    switch (db_holder_judge(&db->lock_wait, &holder, db->now_ms)) {
    case DB_HOLDER_AWAIT:
        await_holder(db, holder.pid);
        break;
    case DB_HOLDER_END:
        db_ask(db, DB_ASKED_END, "SELECT pg_terminate_backend($1)", PQgetvalue(result, 0, 0));
        db_flush(db);
        break;
    case DB_HOLDER_IS_OTHER:
        refuse_for_holder(db, result);
        break;
    }
}

static void on_lock(struct db *db, const PGresult *result)
{
    db->lacks_lock = !db_is_text_at(result, 0, "t");
    if (!db->lacks_lock)
        db->lock_wait = (struct db_lock_wait){.own_pid = (uint64_t)PQbackendPID(db->conn)};
}

/* ---- the steps ---- */

bool db_fence_ask(struct db *db)
{
    uint32_t n_marks = 0;

    db->is_older = db->lacks_lock = false;
    db->n_marks_seen = 0;
    if (db->setup.fence != nullptr) {
        db_ask(db, DB_ASKED_EPOCH, "SELECT epoch FROM fence WHERE service = $1", db->setup.fence);
        ask_about_lock(db, DB_ASKED_LOCK, "SELECT pg_try_advisory_lock(" LOCK_KEY ")");
    }
    /* The numbers are taken now, because another connection may commit more before the answer. */
    for (const struct db_mark *mark = db->setup.marks; mark < db->setup.marks + DB_MARKS_MAX;
         mark++) {
        if (mark->sql == nullptr || *mark->least == 0)
            continue;
        db->least[n_marks++] = *mark->least;
        db_ask(db, DB_ASKED_MARK, mark->sql, nullptr);
    }
    return db->n_pending > 0;
}

bool db_fence_ask_why(struct db *db)
{
    if (db->is_older)
        db_ask(db, DB_ASKED_PROMOTED, "SELECT pg_last_wal_receive_lsn() IS NOT NULL", nullptr);
    else if (db->lacks_lock)
        ask_about_lock(db, DB_ASKED_HOLDER, holder_sql);
    return db->n_pending > 0;
}

/* Epochs count on from the database's time of birth, so no two databases have the same. A write
 * that names its epoch thus does nothing in somebody else's database, on whichever connection. */
void db_fence_take(struct db *db)
{
    static const char sql[] = "UPDATE fence SET epoch = greatest(epoch, $2::text::bigint) + 1"
                              " WHERE service = $1 RETURNING epoch";
    char birth[24];
    const char *const params[] = {db->setup.fence, birth};

    (void)snprintf(birth, sizeof(birth), "%" PRIu64, *db->setup.birth_us);
    db_expect(db, DB_ASKED_BUMP, nullptr, nullptr);
    if (PQsendQueryParams(db->conn, sql, 2, nullptr, params, nullptr, nullptr, 0) != 1)
        db_give_up(db, APM_ERR_DB_UNREACHABLE, PQerrorMessage(db->conn));
}

void db_fence_answer(struct db *db, enum db_pending_kind kind, const PGresult *result)
{
    if (kind == DB_ASKED_EPOCH)
        on_epoch(db, result);
    else if (kind == DB_ASKED_LOCK)
        on_lock(db, result);
    else if (kind == DB_ASKED_MARK)
        on_mark(db, result);
    else if (kind == DB_ASKED_PROMOTED)
        db_fence_on_promoted(db, db_is_text_at(result, 0, "t"));
    else if (kind == DB_ASKED_HOLDER)
        on_holder(db, result);
    else
        await_holder(db, db->lock_wait.last.pid);
}
