#include "common/platform/db/db_console.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/db/conninfo.h"
#include "common/platform/db/db_conn.h"
#include "common/platform/db/db_open.h"
#include "common/platform/db/db_waits.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* For the second connection, which asks for whom the first one waits. */
constexpr unsigned QUESTION_MS = 2000;
/* A server starts a process for each session, which takes longer than an answer. */
constexpr unsigned CONNECT_MIN_MS = 2000;

struct db_console {
    struct db_console_setup setup;
    PGconn *conn;
    bool is_late; /* time was up; `why` says for whom it waited */
    struct error_detail why;
    struct db_wait wait;
};

/* ---- waiting ---- */

static uint64_t deadline_after(const struct db_console_setup *setup, uint64_t timeout_ms)
{
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    uint64_t last_ms = setup->deadline_ms;
    return last_ms != 0 && last_ms < deadline_ms ? last_ms : deadline_ms;
}

/* False when time is up. */
static bool wait_for(int fd, uint64_t deadline_ms)
{
    struct pollfd socket = {.fd = fd, .events = POLLIN};
    for (;;) {
        uint64_t now_ms = clock_mono_ms();
        int left_ms = now_ms < deadline_ms ? (int)(deadline_ms - now_ms) : 0;
        int n = poll(&socket, 1, left_ms);
        if (n > 0)
            return true;
        if (n == 0 || errno != EINTR)
            return false;
    }
}

static bool has_answer(PGconn *conn, uint64_t deadline_ms)
{
    while (PQisBusy(conn)) {
        if (!wait_for(PQsocket(conn), deadline_ms))
            return false;
        if (!PQconsumeInput(conn))
            return true; /* the connection is lost: PQgetResult says so */
    }
    return true;
}

/* ---- connecting ---- */

/* The server asks the kernel who connects, and remembers it. */
static uid_t connect_as(const struct db_console_setup *setup)
{
    struct stat folder;
    bool is_root = geteuid() == 0;
    if (!is_root || setup->owned_by == nullptr || stat(setup->owned_by, &folder) != 0)
        return geteuid();
    return folder.st_uid;
}

static enum apm_err await_connection(const struct db_console_setup *setup, PGconn **ret_conn,
                                     struct error_detail *ret_detail)
{
    /* Silent hosts of a list do not use up the time of the one that answers. A single host has all
     * of it: our deadline comes before libpq's. */
    uint64_t n_others = conninfo_n_hosts(setup->conninfo) - 1;
    uint64_t timeout_ms = setup->timeout_ms > CONNECT_MIN_MS ? setup->timeout_ms : CONNECT_MIN_MS;
    uint64_t deadline_ms = deadline_after(setup, timeout_ms + n_others * DB_OPEN_HOST_S * 1000);
    const struct db_target target = {
        .conninfo = setup->conninfo,
        .name = setup->program,
        .encoding = "UTF8",
        .host_timeout_s = n_others > 0 ? DB_OPEN_HOST_S : timeout_ms / 1000 + DB_OPEN_HOST_S,
        .accepts_read_only = !setup->needs_primary,
        .wants_refusal = setup->refusal != nullptr,
    };
    char detail[DB_DETAIL_MAX] = "the server does not answer the connection attempt";
    enum apm_err err = APM_ERR_DB_UNREACHABLE;

    struct db_open *open = db_open_start(&target);
    if (open == nullptr)
        return explain(ret_detail, err, DB_OPEN_NO_THREAD);
    const bool is_done = wait_for(db_open_fd(open), deadline_ms);
    if (is_done)
        err = db_open_take(open, ret_conn, detail);
    if (err != APM_OK && setup->refusal != nullptr)
        *setup->refusal = is_done ? db_open_refusal(open) : (struct db_refusal){.is_silent = true};
    db_open_end(&open);
    return err == APM_OK ? APM_OK : explain(ret_detail, err, "%s", detail);
}

static enum apm_err connect_console(const struct db_console_setup *setup, PGconn **ret_conn,
                                    struct error_detail *ret_detail)
{
    uid_t self = geteuid(), other = connect_as(setup);
    /* Under systemd's restrictions not even the change to oneself is allowed. */
    if (other == self)
        return await_connection(setup, ret_conn, ret_detail);
    if (seteuid(other) != 0)
        return explain(ret_detail, APM_ERR_DB_UNREACHABLE,
                       "cannot connect as the owner of the node's data");
    enum apm_err err = await_connection(setup, ret_conn, ret_detail);
    MUST(seteuid(self) == 0); /* never go on as somebody else */
    return err;
}

void db_console_reset(struct db_console **console)
{
    if (*console == nullptr)
        return;
    const bool is_idle = PQtransactionStatus((*console)->conn) == PQTRANS_IDLE ||
                         db_console_do(*console, "ROLLBACK", nullptr) == APM_OK;
    if (!is_idle || db_console_do(*console, "DISCARD ALL", nullptr) != APM_OK ||
        db_console_do(*console, db_open_session_sql((*console)->conn), nullptr) != APM_OK)
        db_console_close(console);
}

enum apm_err db_console_reopen(const struct db_console_setup *setup, struct db_console **console,
                               struct error_detail *ret_detail)
{
    struct db_console next = {.setup = *setup};
    if (setup->timeout_ms == 0)
        next.setup.timeout_ms = DB_CONSOLE_PATIENCE_MS;
    enum apm_err err = connect_console(&next.setup, &next.conn, ret_detail);
    if (err == APM_ERR_NO_SPACE && *console != nullptr) {
        (*console)->setup = next.setup;
        if (db_console_do(*console, "SELECT 1", nullptr) == APM_OK)
            return APM_OK;
    }
    db_console_close(console);
    /* Commands exit with one code whenever they get no connection, also for a malformed string. */
    if (err != APM_OK)
        return APM_ERR_DB_UNREACHABLE;
    *console = mem_new(1, sizeof(next));
    **console = next;
    return APM_OK;
}

enum apm_err db_console_open(const struct db_console_setup *setup, struct db_console **ret_console,
                             struct error_detail *ret_detail)
{
    struct db_console *console = nullptr;
    enum apm_err err = db_console_reopen(setup, &console, ret_detail);
    if (err == APM_OK)
        *ret_console = console;
    return err;
}

void db_console_close(struct db_console **console)
{
    if (*console == nullptr)
        return;
    PQfinish((*console)->conn);
    free(*console);
    *console = nullptr;
}

/* ---- who keeps us waiting ---- */

enum backend_state {
    BACKEND_WORKING, /* or nothing is known about it */
    BACKEND_BLOCKED,
    BACKEND_IDLE, /* it waits for us, so the statement or its answer is still on the way, or lost */
    BACKEND_GONE,
};

static bool may_go_on(const struct db_console *console)
{
    return console->setup.is_patient && console->setup.deadline_ms == 0;
}

/* `sql` gets the number of the console's session. */
static PGresult *ask_about(const struct db_console *console, PGconn *other, const char *sql)
{
    char pid[16];
    const char *const values[] = {pid};

    (void)snprintf(pid, sizeof(pid), "%d", PQbackendPID(console->conn));
    return PQexecParams(other, sql, 1, nullptr, values, nullptr, nullptr, 0);
}

static enum backend_state look_at_backend(struct db_console *console, PGconn *other)
{
    PGresult *found = ask_about(console, other, db_waits_of_session_sql);
    const bool is_known = PQresultStatus(found) == PGRES_TUPLES_OK, is_there = PQntuples(found) > 0;

    console->wait = is_there ? db_wait_of(found, 0) : (struct db_wait){.pid = 0};
    PQclear(found);
    if (!is_there)
        return is_known ? BACKEND_GONE : BACKEND_WORKING;
    const struct db_finding finding = db_wait_finding(&console->wait);
    if (finding.cause == DB_CAUSE_LOCK) {
        (void)explain(&console->why, APM_ERR_TIMED_OUT,
                      "waited for a lock that session %s holds; to end it: "
                      "SELECT pg_terminate_backend(PID)",
                      console->wait.blockers);
        return BACKEND_BLOCKED;
    }
    if (finding.cause == DB_CAUSE_STANDBY)
        (void)explain(&console->why, APM_ERR_TIMED_OUT, "%s", finding.detail);
    return console->wait.awaits_client ? BACKEND_IDLE : BACKEND_WORKING;
}

/* A proxy can leave a connection open but silent, while new ones work. An idle session is ended,
 * because it would keep its locks. */
static bool is_lost(struct db_console *console, PGconn *other, enum backend_state state)
{
    if (may_go_on(console) && wait_for(PQsocket(console->conn), clock_mono_ms() + QUESTION_MS))
        return false;
    if (state == BACKEND_IDLE)
        PQclear(ask_about(console, other, "SELECT pg_terminate_backend($1)"));
    (void)explain(&console->why, APM_ERR_TIMED_OUT,
                  "the connection has gone silent, and the server is not working on the "
                  "statement; a failover or a proxy may have cut it");
    return true;
}

/* The statement is called off unless it may go on. */
static bool gives_up(struct db_console *console, PGconn *other)
{
    /* Another server of a list of hosts knows nothing about the session. */
    const bool is_same_server = strcmp(PQhost(other), PQhost(console->conn)) == 0 &&
                                strcmp(PQport(other), PQport(console->conn)) == 0;

    (void)explain(&console->why, APM_ERR_TIMED_OUT,
                  "the server was still working on it; give it longer with --timeout");
    if (!is_same_server)
        return !may_go_on(console);
    const enum backend_state state = look_at_backend(console, other);
    if (state == BACKEND_IDLE || state == BACKEND_GONE)
        return is_lost(console, other, state);
    if (state == BACKEND_WORKING && may_go_on(console))
        return false;
    PQclear(ask_about(console, other, "SELECT pg_cancel_backend($1)"));
    return true;
}

/* True: give up. */
static bool is_too_late(struct db_console *console)
{
    struct db_console_setup question = console->setup;
    PGconn *other = nullptr;

    question.timeout_ms = QUESTION_MS;
    question.deadline_ms = 0;
    question.refusal = nullptr;
    (void)explain(&console->why, APM_ERR_TIMED_OUT, "the server does not answer");
    if (connect_console(&question, &other, nullptr) != APM_OK)
        return true;
    PQclear(PQexec(other, "SET statement_timeout = 2000"));
    const bool is_late = gives_up(console, other);
    PQfinish(other);
    return is_late;
}

/* ---- statements ---- */

/* The last result, as PQexec has it. */
static PGresult *collect(struct db_console *console)
{
    const struct db_console_setup *setup = &console->setup;
    PGresult *last = nullptr;
    for (;;) {
        while (!has_answer(console->conn, deadline_after(setup, setup->timeout_ms))) {
            console->is_late = is_too_late(console);
            if (!console->is_late)
                continue;
            PQclear(last);
            return nullptr;
        }
        PGresult *next = PQgetResult(console->conn);
        if (next == nullptr)
            return last;
        PQclear(last);
        last = next;
    }
}

PGresult *db_console_run(struct db_console *console, const char *sql)
{
    /* After a late answer the connection is out of step for good. */
    if (console->is_late || !PQsendQuery(console->conn, sql))
        return nullptr;
    return collect(console);
}

PGresult *db_console_call(struct db_console *console, const struct db_console_call *call)
{
    if (console->is_late || !PQsendQueryParams(console->conn, call->sql, call->n, nullptr,
                                               call->values, call->lengths, call->formats, 1))
        return nullptr;
    return collect(console);
}

static enum apm_err judge(const struct db_console *console, const PGresult *result,
                          struct error_detail *ret_detail)
{
    ExecStatusType status = PQresultStatus(result);
    bool is_done = status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;
    return is_done ? APM_OK : db_console_error(console, result, ret_detail);
}

enum apm_err db_console_do(struct db_console *console, const char *sql,
                           struct error_detail *ret_detail)
{
    PGresult *result = db_console_run(console, sql);
    enum apm_err err = judge(console, result, ret_detail);
    PQclear(result);
    return err;
}

enum apm_err db_console_query(struct db_console *console, const struct db_query *query,
                              struct db_rows **ret_rows, struct error_detail *ret_detail)
{
    struct db_bound bound;
    db_bind(query->params, query->n_params, &bound);
    const struct db_console_call call = {query->statement->sql, (int)query->n_params, bound.values,
                                         bound.lengths, bound.formats};
    PGresult *result = db_console_call(console, &call);
    enum apm_err err = judge(console, result, ret_detail);
    if (err != APM_OK || ret_rows == nullptr) {
        PQclear(result);
        return err;
    }
    *ret_rows = mem_new(1, sizeof(**ret_rows));
    (*ret_rows)->result = result;
    return APM_OK;
}

void db_console_free_rows(struct db_rows **rows)
{
    if (*rows == nullptr)
        return;
    PQclear((PGresult *)(uintptr_t)(*rows)->result);
    free(*rows);
    *rows = nullptr;
}

enum apm_err db_console_commit(struct db_console *console, struct error_detail *ret_detail)
{
    PGresult *result = db_console_run(console, "COMMIT");
    enum apm_err err = judge(console, result, ret_detail);
    /* After a failed statement the server answers with success, and another tag. */
    if (err == APM_OK && strcmp(PQcmdStatus(result), "COMMIT") != 0)
        err = explain(ret_detail, APM_ERR_DB_FAILED, "the server did not commit");
    PQclear(result);
    return err;
}

bool db_console_is_direct(struct db_console *console)
{
    PGresult *found = db_console_run(console, "SELECT pg_backend_pid()");
    bool is_direct = PQntuples(found) != 1 ||
                     strtol(PQgetvalue(found, 0, 0), nullptr, 10) == PQbackendPID(console->conn);
    PQclear(found);
    return is_direct;
}

const struct db_wait *db_console_last_wait(const struct db_console *console)
{
    return &console->wait;
}

/* By SQLSTATE. Class 57 is an operator's intervention, and 08 a broken connection. */
static enum apm_err err_of_state(const char *state)
{
    if (state != nullptr && strcmp(state, "57014") == 0)
        return APM_ERR_TIMED_OUT;
    if (state == nullptr || strncmp(state, "57", 2) == 0 || strncmp(state, "08", 2) == 0)
        return APM_ERR_DB_UNREACHABLE;
    if (strcmp(state, "53100") == 0)
        return APM_ERR_NO_SPACE;
    if (strcmp(state, "42501") == 0)
        return APM_ERR_DENIED;
    return db_state_is_damage(state) ? APM_ERR_DB_DAMAGED : APM_ERR_DB_FAILED;
}

enum apm_err db_console_error(const struct db_console *console, const PGresult *result,
                              struct error_detail *ret_detail)
{
    if (console->is_late)
        return explain(ret_detail, APM_ERR_TIMED_OUT, "%s", console->why.text);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *text = PQerrorMessage(console->conn);
    return explain(ret_detail, err_of_state(state), "%.*s", (int)strcspn(text, "\n"), text);
}

bool db_console_is_true(struct db_console *console, const char *sql)
{
    PGresult *result = db_console_run(console, sql);
    const bool is_true = PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1 &&
                         strcmp(PQgetvalue(result, 0, 0), "t") == 0;

    PQclear(result);
    return is_true;
}
