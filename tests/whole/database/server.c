#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

#include "common/platform/db/migrate.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "tests/whole/checkers/retention.h"
#include "tests/whole/database/server.h"
#include "tests/whole/system/disk.h"

#define DISK_FULL "53100"

struct backend {
    struct server *server;
    int fd;
    bool has_begun;  /* a transaction, with BEGIN */
    bool has_failed; /* that transaction, or the present pipeline */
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
    if (server->recording != NULL)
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

static void end_transaction(struct server *server, bool commits)
{
    if (server->tables->undo != NULL || !commits)
        record(server, commits ? "COMMIT" : "ROLLBACK", NULL);
    if (commits)
        tables_commit(server->tables);
    tables_roll_back(server->tables, NULL);
    server->highest_floor = most(server->highest_floor, tables_last(server->tables, T_FLOOR));
    server->transaction_owner = NULL;
    jobs_wake(server);
}

static void finish(struct backend *backend)
{
    struct server *server = backend->server;

    if (server->transaction_owner == backend) {
        const bool writes = server->tables->undo != NULL && !backend->has_failed;
        if (writes)
            disk_await_sync(this_host()->disk);
        end_transaction(server, !backend->has_failed);
        if (writes)
            disk_before_write(this_host()->disk);
    }
    backend->has_begun = backend->has_failed = false;
}

static void recover_if_crashed(struct server *server)
{
    if (server->process == NULL || !server->process->is_over)
        return;
    end_transaction(server, false);
    server->lock_owner = NULL;
    server->process = NULL;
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

static void run_on_tables(struct backend *backend, const struct sql_request *request,
                          struct sql_result *ret_result)
{
    const struct sql_statement *statement = sql_find(request->text);
    struct server *server = backend->server;

    if (statement == NULL)
        violation("the simulator", "tests/whole/database lacks the statement %s", request->text);
    while (server->transaction_owner != NULL && server->transaction_owner != backend)
        job_wait(server, NEVER);
    server->transaction_owner = backend;
    const struct undo *before = server->tables->undo;
    if (server->recording != NULL && trace_count("sql", statement->part) == 1)
        server->has_news = true;
    record(server, request->text, &request->params);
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
    struct sql_call call = {.tables = NULL};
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
        sql_emit(&call, TUPLE(on, on, on, log_text(mem_printf("%d", SERVER_PID))));
    } else if (begins(text, "SELECT coalesce(max(version), 0)")) {
        sql_emit(&call, TUPLE(log_text(mem_printf("%u", (unsigned)n_migrations))));
    } else if (begins(text, "SELECT pg_try_advisory_lock(")) {
        if (server->lock_owner == NULL)
            server->lock_owner = backend;
        sql_emit(&call, TUPLE(log_text(server->lock_owner == backend ? "t" : "f")));
    } else {
        return begins(text, "SET ") || begins(text, "VACUUM ") || begins(text, "CLOSE ALL") ||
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
    if (result->sql.error != NULL) {
        result->status = PGRES_FATAL_ERROR;
        backend->has_failed = true;
    }
    return result;
}

static struct pg_result *answer_all(struct backend *backend, struct sql_request *request)
{
    struct pg_result *first = NULL, **last = &first;

    while (request != NULL) {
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
        job_sleep(draw(50, true_us < server->slow_until_us ? server->slow_us : 500));
        if (requests == NULL)
            break;
        struct pg_result *results = answer_all(backend, requests);
        descriptor_post(socket->peer, true_us, results, NULL_CELL);
    }
    backend->has_failed = true;
    finish(backend);
    if (server->lock_owner == backend)
        server->lock_owner = NULL;
    (void)close(backend->fd);
    return NULL;
}

/* ---- the process ---- */

struct descriptor *server_connect(void)
{
    struct server *server = server_of(this_host());

    recover_if_crashed(server);
    if (true_us < server->down_until_us)
        return NULL;
    if (server->process == NULL)
        server->process = process_new(this_host());
    struct descriptor *socket = descriptor_new_pair();
    struct backend *backend = mem_new(1, sizeof(*backend));
    backend->server = server;
    backend->fd = descriptor_install(server->process, socket->peer);
    (void)job_start(server->process, serve, backend);
    return socket;
}

void server_crash(struct server *server)
{
    if (server->process != NULL)
        process_end(server->process, SIGKILL);
    recover_if_crashed(server);
}

void server_wipe(struct server *server)
{
    server_crash(server);
    server->tables = tables_new();
    server->room_bytes = AMPLE_ROOM;
    record(server, SQL_NEW_DATABASE, NULL);
}

const struct tables *server_committed(struct server *server)
{
    recover_if_crashed(server);
    return server->tables->undo == NULL ? server->tables : NULL;
}
