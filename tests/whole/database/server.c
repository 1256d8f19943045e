#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

#include "common/platform/db/migrate.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "tests/whole/checkers/feeds.h"
#include "tests/whole/checkers/retention.h"
#include "tests/whole/database/server.h"
#include "tests/whole/system/disk.h"

#define DISK_FULL "53100"
/* What anti-entropy's statements take, beside their round trips. */
constexpr unsigned STATEMENT_US = 300;
constexpr unsigned ROW_READ_US = 4;
constexpr unsigned ROW_WRITTEN_US = 20;

struct backend {
    struct server *server;
    int fd;
    bool has_begun;  /* a transaction, with BEGIN */
    bool has_failed; /* that transaction, or the present pipeline */
    bool is_of_anti_entropy;
    bool is_asynchronous, must_sync; /* the session's commits; the present transaction */
    struct undo *undo; /* outside GROUP_LEDGER, whose changes are in the tables' own list */
};

static struct server servers[HOSTS_MAX];

struct server *server_of(const struct host *host)
{
    return &servers[host->index];
}

uint64_t server_reserved(const struct server *server)
{
    return tables_last(server->tables, T_RESERVE) * 8 * KIB;
}

static void record(const struct server *server, const char *text, const struct tuple *params)
{
    if (server->recording != nullptr)
        sql_record(server->recording, text, params);
}

void server_begin_recording(struct server *server)
{
    server->recording = open_memstream(&server->recorded, &server->recorded_size);
}

void servers_save_recordings(FILE *file)
{
    for (const struct server *server = servers; server < servers + HOSTS_MAX; server++)
        if (server->has_news)
            MUST(fflush(server->recording) == 0 &&
                 fwrite(server->recorded, server->recorded_size, 1, file) == 1);
}

/* ---- transactions ---- */

static void settle(struct server *server, struct undo **undo, bool commits)
{
    struct undo *of_ledger = server->tables->undo;

    server->tables->undo = *undo;
    if (commits)
        tables_keep(server->tables);
    tables_roll_back(server->tables, nullptr);
    server->tables->undo = of_ledger;
    *undo = nullptr;
}

/* Rolls back what it has not committed in anti-entropy's tables. */
static void release_groups(struct backend *backend)
{
    struct server *server = backend->server;

    settle(server, &backend->undo, false);
    for (enum table_group group = GROUP_FEEDS; group < GROUPS; group++) {
        if (server->owners[group] != backend)
            continue;
        server->owners[group] = nullptr;
        jobs_wake(server);
    }
}

static void commit_observations(struct backend *backend)
{
    struct server *server = backend->server;
    const bool syncs = !backend->is_asynchronous || backend->must_sync;

    if (syncs)
        disk_await_sync(this_host()->disk);
    server->unsynced = tables_join_undo(backend->undo, server->unsynced);
    backend->undo = nullptr;
    if (syncs)
        settle(server, &server->unsynced, true);
    if (server->owners[GROUP_FEEDS] == backend)
        note_stored_feeds(server->tables);
    release_groups(backend);
    disk_before_write(this_host()->disk);
}

static void end_transaction(struct server *server, bool commits)
{
    if (server->tables->undo != nullptr || !commits)
        record(server, commits ? "COMMIT" : "ROLLBACK", nullptr);
    if (commits)
        tables_keep(server->tables);
    tables_roll_back(server->tables, nullptr);
    server->highest_floor = most(server->highest_floor, tables_last(server->tables, T_FLOOR));
    server->owners[GROUP_LEDGER] = nullptr;
    jobs_wake(server);
}

static void finish(struct backend *backend)
{
    struct server *server = backend->server;

    if (backend->undo != nullptr && !backend->has_failed)
        commit_observations(backend);
    release_groups(backend);
    if (server->owners[GROUP_LEDGER] == backend) {
        const bool writes = server->tables->undo != nullptr && !backend->has_failed;
        if (writes)
            disk_await_sync(this_host()->disk);
        end_transaction(server, !backend->has_failed);
        if (writes)
            disk_before_write(this_host()->disk);
    }
    backend->has_begun = backend->has_failed = backend->must_sync = false;
}

static void recover_if_crashed(struct server *server)
{
    if (server->process == nullptr || !server->process->is_over)
        return;
    end_transaction(server, false);
    for (enum table_group group = GROUP_FEEDS; group < GROUPS; group++)
        if (server->owners[group] != nullptr)
            release_groups(server->owners[group]);
    settle(server, &server->unsynced, false);
    server->lock_owners[0] = server->lock_owners[1] = nullptr;
    server->process = nullptr;
}

/* ---- statements ---- */

/* New rows take about the bytes of the parameters. Once blocks
 * are pruned there is room for the rest of the run. */
static bool take_room(struct server *server, const struct sql_statement *statement,
                      const struct tuple *params, uint32_t n_rows_before)
{
    const uint32_t n_rows = server->tables->of[statement->table].n;
    uint64_t bytes = 0;

    if (statement->table == T_COMMITTED && n_rows < n_rows_before)
        server->room_bytes = AMPLE_ROOM;
    for (uint32_t i = 0; i < params->n && n_rows > n_rows_before; i++)
        bytes += params->at[i].size;
    if (bytes + server_reserved(server) > server->room_bytes) {
        server->has_refused = true;
        return false;
    }
    server->room_bytes -= bytes;
    return true;
}

static void run_on_ledger(struct backend *backend, const struct sql_statement *statement,
                          const struct sql_request *request, struct sql_result *ret_result)
{
    struct server *server = backend->server;

    server->owners[GROUP_LEDGER] = backend;
    const struct undo *before = server->tables->undo;
    const uint64_t floor = tables_last(server->tables, T_FLOOR);
    const uint32_t n_rows = server->tables->of[statement->table].n;
    *ret_result = sql_run(server->tables, statement, &request->params);
    /* A node that takes a peer's state sets its floor without the fence. */
    if ((statement->traits & SQL_FENCED) != 0 && tables_last(server->tables, T_FLOOR) > floor)
        check_pruning(site_of(this_host()), floor, tables_last(server->tables, T_FLOOR));
    if (server->tables->undo != before && (true_us < this_host()->disk->full_until_us ||
                                           !take_room(server, statement, &request->params, n_rows)))
        ret_result->error = DISK_FULL;
    if (ret_result->sleep_ms > 0)
        job_sleep(ret_result->sleep_ms * MS);
}

static enum table_group group_of(const struct sql_statement *statement)
{
    return statement->table >= T_ENTRY        ? GROUP_MERGED
           : statement->table >= T_FEED_FENCE ? GROUP_FEEDS
                                              : GROUP_LEDGER;
}

/* Here only a write keeps other sessions away, and each row takes time. */
static void run_on_observations(struct backend *backend, const struct sql_statement *statement,
                                const struct sql_request *request, struct sql_result *ret_result)
{
    struct tables *tables = backend->server->tables;
    struct undo *of_ledger = tables->undo;
    const uint64_t n_before = tables->n_changes;

    tables->undo = backend->undo;
    *ret_result = sql_run(tables, statement, &request->params);
    backend->undo = tables->undo;
    tables->undo = of_ledger;
    const uint64_t n_written = tables->n_changes - n_before;
    if (n_written > 0)
        backend->server->owners[group_of(statement)] = backend;
    if (n_written > 0 && true_us < this_host()->disk->full_until_us)
        ret_result->error = DISK_FULL;
    if (trace_level == TRACE_MESSAGES)
        trace("reads %u rows and writes %" PRIu64 ": %s", ret_result->n_rows, n_written,
              statement->part);
    job_sleep(STATEMENT_US + ROW_READ_US * ret_result->n_rows + ROW_WRITTEN_US * n_written);
}

static void run_on_tables(struct backend *backend, const struct sql_request *request,
                          struct sql_result *ret_result)
{
    const struct sql_statement *statement = sql_find(request->text);
    struct server *server = backend->server;

    if (statement == nullptr)
        violation("the simulator", "tests/whole/database lacks the statement %s", request->text);
    const enum table_group group = group_of(statement);
    while (server->owners[group] != nullptr && server->owners[group] != backend)
        job_wait(server, NEVER);
    if (server->recording != nullptr && trace_count("sql", statement->part) == 1)
        server->has_news = true;
    record(server, request->text, &request->params);
    (group == GROUP_LEDGER ? run_on_ledger : run_on_observations)(backend, statement, request,
                                                                  ret_result);
    if (request->wants_text && ret_result->n_rows == 1)
        ret_result->rows->at[0] =
            log_text(mem_printf("%" PRIu64, cell_number(ret_result->rows->at[0])));
}

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* False: the statement is about rows, and not about the session. */
static bool run_on_session(struct backend *backend, const char *text, struct pg_result *result)
{
    struct server *server = backend->server;
    struct sql_call call = {.tables = nullptr};
    const struct span on = log_text("on");

    if (begins(text, "BEGIN")) {
        backend->has_begun = true;
    } else if (begins(text, "COMMIT")) {
        (void)snprintf(result->tag, sizeof(result->tag), "COMMIT");
        finish(backend);
    } else if (begins(text, "ROLLBACK")) {
        backend->has_failed = true;
        finish(backend);
    } else if (begins(text, "SELECT current_setting(")) {
        sql_emit(&call, TUPLE(on, on, on, log_text("t"), log_text(mem_printf("%d", SERVER_PID))));
    } else if (begins(text, "SELECT coalesce(max(version), 0)")) {
        sql_emit(&call, TUPLE(log_text(mem_printf("%u", (unsigned)n_migrations)),
                              log_text(mem_printf("%u", (unsigned)server->n_wipes + 1))));
    } else if (begins(text, "SELECT pg_try_advisory_lock(")) {
        const struct backend **owner = &server->lock_owners[backend->is_of_anti_entropy];
        *owner = *owner != nullptr ? *owner : backend;
        sql_emit(&call, TUPLE(log_text(*owner == backend ? "t" : "f")));
    } else if (strstr(text, "pg_blocking_pids(") != nullptr) {
        const struct span zero = log_text("0"); /* a session that runs, and waits for nothing */
        sql_emit(&call, TUPLE(zero, zero, log_text("false"), NULL_CELL, NULL_CELL, NULL_CELL));
    } else if (strstr(text, " FROM pg_locks ") != nullptr) {
        const struct span one = log_text("1"),
                          no = log_text("f"); /* an earlier session that runs */
        sql_emit(&call, TUPLE(one, log_text("t"), no, no, one, one, log_text("apm2")));
    } else if (begins(text, "SELECT pg_is_in_recovery()") ||
               begins(text, "SELECT pg_last_wal_receive_lsn()")) {
        sql_emit(&call, TUPLE(log_text("f"), log_text("f")));
    } else if (begins(text, "SELECT set_config('synchronous_commit', CASE")) {
        backend->must_sync = true;
    } else if (begins(text, "DISCARD ALL")) {
        MUST(!backend->has_begun);
        backend->is_asynchronous = false;
    } else if (begins(text, "SET ")) {
        backend->is_asynchronous |= strstr(text, "synchronous_commit = off") != nullptr;
    } else {
        return begins(text, "VACUUM ") || begins(text, "CLOSE ALL") ||
               begins(text, "SELECT octet_length(repeat(");
    }
    result->sql = call.result;
    return true;
}

static struct pg_result *answer(struct backend *backend, const struct sql_request *request)
{
    struct pg_result *result = mem_new(1, sizeof(*result));

    result->status = PGRES_TUPLES_OK;
    if (request->kind == REQUEST_SYNC)
        result->status = PGRES_PIPELINE_SYNC;
    else if (backend->has_failed &&
             (request->kind != REQUEST_STATEMENT || !begins(request->text, "ROLLBACK")))
        result->status = PGRES_PIPELINE_ABORTED;
    else if (request->kind == REQUEST_STATEMENT && !run_on_session(backend, request->text, result))
        run_on_tables(backend, request, &result->sql);
    if (result->sql.error != nullptr) {
        result->status = PGRES_FATAL_ERROR;
        backend->has_failed = true;
    }
    result->is_in_transaction = backend->has_begun;
    return result;
}

static struct pg_result *answer_all(struct backend *backend, struct sql_request *request)
{
    struct pg_result *first = nullptr, **last = &first;

    while (request != nullptr) {
        struct sql_request *next = request->next;
        *last = answer(backend, request);
        last = &(*last)->next;
        free(request->text);
        free(request);
        request = next;
    }
    if (!backend->has_begun)
        finish(backend);
    return first;
}

/* What a client has sent before its death is still executed. */
static void *serve(void *argument)
{
    struct backend *backend = argument;
    struct server *server = backend->server;
    struct descriptor *socket = descriptor_of(backend->fd);

    for (;;) {
        struct packet *packet = descriptor_await(socket);
        struct sql_request *requests = packet->tag;
        free(packet);
        struct rng rng = chance_now("database", this_job->chance.name);
        job_sleep(draw_with(&rng, 50, true_us < server->slow_until_us ? server->slow_us : 500));
        if (requests == nullptr)
            break;
        struct pg_result *results = answer_all(backend, requests);
        descriptor_post(socket->peer, true_us, results, NULL_CELL);
    }
    backend->has_failed = true;
    finish(backend);
    if (server->lock_owners[backend->is_of_anti_entropy] == backend)
        server->lock_owners[backend->is_of_anti_entropy] = nullptr;
    (void)close(backend->fd);
    return nullptr;
}

/* ---- the process ---- */

struct descriptor *server_connect(void)
{
    struct server *server = server_of(this_host());

    recover_if_crashed(server);
    if (true_us < server->down_until_us)
        return nullptr;
    if (server->process == nullptr)
        server->process = process_new(this_host());
    struct descriptor *socket = descriptor_new_pair();
    struct backend *backend = mem_new(1, sizeof(*backend));
    backend->server = server;
    backend->is_of_anti_entropy = this_job->process->is_anti_entropy;
    backend->fd = descriptor_install(server->process, socket->peer);
    (void)job_start(server->process, serve, backend);
    return socket;
}

void server_crash(struct server *server)
{
    if (server->process != nullptr)
        process_end(server->process, SIGKILL);
    recover_if_crashed(server);
}

void server_wipe(struct server *server)
{
    server_crash(server);
    server->n_wipes += server->tables != nullptr;
    server->tables = tables_new();
    server->room_bytes = AMPLE_ROOM;
    record(server, SQL_NEW_DATABASE, nullptr);
}

const struct tables *server_committed(struct server *server)
{
    recover_if_crashed(server);
    return server->tables->undo == nullptr ? server->tables : nullptr;
}

const struct tables *server_observations(struct server *server)
{
    recover_if_crashed(server);
    return server->owners[GROUP_FEEDS] == nullptr && server->owners[GROUP_MERGED] == nullptr
               ? server->tables
               : nullptr;
}
