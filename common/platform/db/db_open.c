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
static PGconn *connect_to(const struct db_open *open, const char *kind_of_session,
                          const struct conninfo_host *only)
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
        {"host", only->host},
        {"hostaddr", only->hostaddr},
        {"port", only->port},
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

/* Adds one host's failure to the detail. libpq indents its general advice, which is left out. */
static void note_failure(struct db_open *open, PGconn *conn)
{
    const char *doubt = conninfo_doubt(conn);
    const bool is_full = strstr(PQerrorMessage(conn), NO_ROOM_FOR_SESSION) != nullptr;
    struct buf lines;

    if (is_full)
        open->err = APM_ERR_NO_SPACE;
    buf_init(&lines, 16u * KIB);
    if (open->detail[0] != 0)
        buf_printf(&lines, "%s\n", open->detail);
    if (doubt != nullptr)
        buf_printf(&lines,
                   "the connection failed, and the reason is withheld because the connection's "
                   "`%s` may hold a misplaced password; psql shows the reason",
                   doubt);
    else if (is_full)
        buf_printf(&lines, "PostgreSQL needs 1 MiB free on its disk to start a session: ");
    for (const char *line = doubt == nullptr ? PQerrorMessage(conn) : ""; *line != 0;) {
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
static struct db_refusal refusal_of(PGconn *conn)
{
    const char *message = PQerrorMessage(conn);
    struct db_refusal refusal = {};

    if (strstr(message, NO_ROOM_FOR_SESSION) != nullptr) {
        one_line("53100", refusal.state, DB_STATE_BYTES);
    } else if (strstr(message, "session is read-only") != nullptr ||
               strstr(message, "server is in hot standby mode") != nullptr) {
        one_line("25006", refusal.state, DB_STATE_BYTES);
    } else if (PQconnectionNeedsPassword(conn)) {
        one_line("28P01", refusal.state, DB_STATE_BYTES);
    } else if (tells_of_silence(message)) {
        refusal.is_silent = true;
    } else {
        (void)PQsetErrorVerbosity(conn, PQERRORS_SQLSTATE);
        PQreset(conn);
        for (const char *at = PQerrorMessage(conn); (at = strstr(at, ":  ")) != nullptr; at++)
            if (strcspn(at + 3, "\n") == DB_STATE_BYTES - 1)
                memcpy(refusal.state, at + 3, DB_STATE_BYTES - 1);
    }
    return refusal;
}

/* What best explains the failure of a whole list. A server that rejects us may be the primary. */
enum weight { WEIGHT_NONE, WEIGHT_SILENT, WEIGHT_NO_PRIMARY, WEIGHT_REJECTS };

static enum weight weight_of(const struct db_refusal *refusal)
{
    if (refusal->state[0] == 0)
        return refusal->is_silent ? WEIGHT_SILENT : WEIGHT_NONE;
    return strcmp(refusal->state, "25006") == 0 || strcmp(refusal->state, "57P03") == 0
               ? WEIGHT_NO_PRIMARY
               : WEIGHT_REJECTS;
}

/* Keeps the connection if it works. Otherwise it notes why not, and ends it. */
static void try_connection(struct db_open *open, PGconn *conn)
{
    if (PQstatus(conn) == CONNECTION_OK && (open->target.is_trial || set_up_session(conn))) {
        open->conn = conn;
        open->err = APM_OK;
        return;
    }
    note_failure(open, conn);
    const struct db_refusal refusal =
        open->target.wants_refusal ? refusal_of(conn) : (struct db_refusal){};
    if (weight_of(&refusal) > weight_of(&open->refusal))
        open->refusal = refusal;
    PQfinish(conn);
}

/* libpq gives up a whole list when one server answers with an error, such as "too many clients", so
 * it gets one host at a time. False: there is no list. */
static bool try_each_host(struct db_open *open, const char *kind_of_session, PGconn *failed)
{
    struct conninfo_host host;
    uint32_t n = 0;

    for (; open->conn == nullptr && conninfo_host_at(open->conninfo, failed, n, &host); n++) {
        try_connection(open, connect_to(open, kind_of_session, &host));
        conninfo_host_release(&host);
    }
    return n > 0;
}

/* A list from a service file or from PGHOST is known only after an attempt. */
static void find_session(struct db_open *open, const char *kind_of_session)
{
    open->err = APM_ERR_DB_UNREACHABLE;
    open->detail[0] = 0;
    open->refusal = (struct db_refusal){};
    if (try_each_host(open, kind_of_session, nullptr))
        return;
    PGconn *conn = connect_to(open, kind_of_session, &(struct conninfo_host){});
    if (PQstatus(conn) != CONNECTION_OK && try_each_host(open, kind_of_session, conn))
        PQfinish(conn);
    else
        try_connection(open, conn);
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
    find_session(open, "read-write");
    /* Whoever asks for the cause must not get a standby in place of the primary's rejection. */
    if (open->conn == nullptr && open->target.accepts_read_only &&
        weight_of(&open->refusal) != WEIGHT_REJECTS)
        find_session(open, "any");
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
