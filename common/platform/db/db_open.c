#include "common/platform/db/db_open.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/os/blocking_call.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "common/pure/base/one_line.h"

constexpr int POSTGRES_17 = 170000;
/* A new session rewrites the cache of the catalog if a vacuum or a restart has deleted it. libpq
 * has no SQLSTATE for a failed connection, but the server never translates this message. */
#define NO_ROOM_FOR_SESSION "could not write init file"

/* The statement time-out goes first, so that it cannot cancel the rest. Waiting for the fence's row
 * and then reading what its last owner wrote needs "read committed". */
#define SESSION_SQL                                                                                \
    "SET statement_timeout = 0; SET lock_timeout = 0; SET idle_session_timeout = 0;"               \
    " SET idle_in_transaction_session_timeout = 0;"                                                \
    " SET default_transaction_isolation = 'read committed';"                                       \
    " SELECT set_config('synchronous_commit', 'on', false)"                                        \
    " WHERE current_setting('synchronous_commit') <> 'remote_apply'"

/* Belongs to the thread until the call is done. */
struct db_open {
    struct blocking_call *call;
    struct db_target target;
    char *conninfo, *name;
    PGconn *conn;
    enum apm_err err;
    struct db_refusal refusal;
    char detail[DB_DETAIL_MAX];
};

/* Ours come before `dbname`, so that the operator's connection string overrides them. */
static PGconn *connect_to(const struct db_open *open, const char *kind_of_session)
{
    char timeout[24];
    (void)snprintf(timeout, sizeof(timeout), "%" PRIu64, open->target.host_timeout_s);
    const char *const pairs[][2] = {
        {"connect_timeout", timeout},
        {"keepalives", "1"},
        {"keepalives_idle", "5"},
        {"keepalives_interval", "2"},
        {"keepalives_count", "3"},
        {"tcp_user_timeout", "6000"},
        {"target_session_attrs", kind_of_session},
        {"client_encoding", open->target.encoding},
        {"dbname", open->conninfo},
        {"application_name", open->name},
    };
    const char *keywords[N_ELEMENTS(pairs) + 1] = {nullptr},
                                             *values[N_ELEMENTS(pairs) + 1] = {nullptr};

    for (size_t i = 0; i < N_ELEMENTS(pairs); i++) {
        keywords[i] = pairs[i][0];
        values[i] = pairs[i][1];
    }
    PGconn *conn = PQconnectdbParams(keywords, values, 1);
    MUST(conn != nullptr);
    return conn;
}

const char *db_open_session_sql(const PGconn *conn)
{
    return PQserverVersion(conn) >= POSTGRES_17 ? "SET transaction_timeout = 0; " SESSION_SQL
                                                : SESSION_SQL;
}

static bool set_up_session(PGconn *conn)
{
    PGresult *result = PQexec(conn, db_open_session_sql(conn));
    bool is_set = PQresultStatus(result) == PGRES_TUPLES_OK;
    PQclear(result);
    return is_set;
}

/* libpq has a line for each host, and indents its general advice, which is left out. */
static void note_failure(struct db_open *open)
{
    const char *doubt = conninfo_doubt(open->conn);
    struct buf lines;

    open->err = strstr(PQerrorMessage(open->conn), NO_ROOM_FOR_SESSION) != nullptr
                    ? APM_ERR_NO_SPACE
                    : APM_ERR_DB_UNREACHABLE;
    if (doubt != nullptr) {
        (void)snprintf(open->detail, sizeof(open->detail),
                       "the connection failed, and the reason is withheld because the connection's "
                       "`%s` may hold a misplaced password; psql shows the reason",
                       doubt);
        return;
    }
    buf_init(&lines, 16u * KIB);
    if (open->err == APM_ERR_NO_SPACE)
        buf_printf(&lines, "PostgreSQL needs 1 MiB free on its disk to start a session: ");
    for (const char *line = PQerrorMessage(open->conn); *line != 0;) {
        size_t size = strcspn(line, "\n");
        size += line[size] == '\n';
        if (line[0] != '\t')
            buf_append(&lines, line, size);
        line += size;
    }
    one_line(buf_str(&lines), open->detail, sizeof(open->detail));
    buf_release(&lines);
}

/* A local server that accepts no connection fills its socket's queue, which gives EAGAIN. */
static bool tells_of_silence(const char *message)
{
    return strstr(message, "timeout expired") != nullptr ||
           strstr(message, "timed out") != nullptr ||
           strstr(message, "failed: Resource temporarily unavailable") != nullptr;
}

/* The server translates its messages, and libpq gives the SQLSTATE of a failed connection only as
 * a part of the message, if it was told so before. libpq's own messages are English here. */
static void note_refusal(struct db_open *open)
{
    const char *message = PQerrorMessage(open->conn);
    char *state = open->refusal.state;

    if (open->err == APM_ERR_NO_SPACE) {
        one_line("53100", state, DB_STATE_BYTES);
    } else if (strstr(message, "session is read-only") != nullptr ||
               strstr(message, "server is in hot standby mode") != nullptr) {
        one_line("25006", state, DB_STATE_BYTES);
    } else if (PQconnectionNeedsPassword(open->conn)) {
        one_line("28P01", state, DB_STATE_BYTES);
    } else if (tells_of_silence(message)) {
        open->refusal.is_silent = true;
    } else {
        (void)PQsetErrorVerbosity(open->conn, PQERRORS_SQLSTATE);
        PQreset(open->conn);
        for (const char *at = PQerrorMessage(open->conn); (at = strstr(at, ":  ")) != nullptr; at++)
            if (strcspn(at + 3, "\n") == DB_STATE_BYTES - 1)
                memcpy(state, at + 3, DB_STATE_BYTES - 1);
    }
}

static void run(void *work)
{
    struct db_open *open = work;
    struct error_detail flaw;

    open->err = conninfo_check(open->conninfo, &flaw);
    if (open->err != APM_OK) {
        (void)snprintf(open->detail, sizeof(open->detail), "%s", flaw.text);
        return;
    }
    open->conn = connect_to(open, "read-write");
    if (PQstatus(open->conn) != CONNECTION_OK && open->target.accepts_read_only) {
        PQfinish(open->conn);
        open->conn = connect_to(open, "any");
    }
    if (PQstatus(open->conn) == CONNECTION_OK &&
        (open->target.is_trial || set_up_session(open->conn)))
        return;
    note_failure(open);
    if (open->target.wants_refusal)
        note_refusal(open);
}

static void release(void *work)
{
    struct db_open *open = work;
    PQfinish(open->conn);
    free(open->conninfo);
    free(open->name);
    free(open);
}

struct db_open *db_open_start(const struct db_target *target)
{
    struct db_open *open = mem_new(1, sizeof(*open));
    open->target = *target;
    open->conninfo = mem_strdup(target->conninfo);
    open->name = mem_strdup(target->name);
    open->call = blocking_call_start(run, release, open);
    if (open->call != nullptr)
        return open;
    release(open);
    return nullptr;
}

int db_open_fd(const struct db_open *open)
{
    return blocking_call_fd(open->call);
}

bool db_open_is_done(const struct db_open *open)
{
    return blocking_call_is_done(open->call);
}

enum apm_err db_open_take(struct db_open *open, PGconn **ret_conn, char ret_detail[DB_DETAIL_MAX])
{
    MUST(db_open_is_done(open));
    if (open->err != APM_OK) {
        memcpy(ret_detail, open->detail, DB_DETAIL_MAX);
        return open->err;
    }
    *ret_conn = open->conn;
    open->conn = nullptr;
    return APM_OK;
}

struct db_refusal db_open_refusal(const struct db_open *open)
{
    MUST(db_open_is_done(open));
    return open->refusal;
}

void db_open_end(struct db_open **open)
{
    struct blocking_call *call = *open != nullptr ? (*open)->call : nullptr;
    *open = nullptr;
    blocking_call_end(&call);
}
