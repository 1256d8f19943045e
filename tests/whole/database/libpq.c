/* The part of libpq that a node uses, connected to the simulated server of its host. */
#include <inttypes.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "tests/whole/database/server.h"

constexpr unsigned PREPARED_MAX = 64;

struct pg_conn {
    int fd;
    struct descriptor *socket;
    bool is_broken, is_pipeline, is_in_transaction;
    bool owes_null; /* PQgetResult ends each statement's results with it */
    uint32_t n_expected;
    struct sql_request *unsent;
    struct pg_result *results;
    uint32_t n_prepared;
    const char *names[PREPARED_MAX], *texts[PREPARED_MAX]; /* the product's constants */
};

/* NOLINTBEGIN(readability-identifier-naming,readability-function-size): libpq's declarations */

PGconn *PQconnectdbParams(const char *const *keywords, const char *const *values, int expands)
{
    PGconn *conn = mem_new(1, sizeof(*conn));
    struct rng rng = chance_now("login", this_host()->index);

    job_sleep(draw_scale_with(&rng, 500, 20000));
    conn->socket = server_connect();
    conn->is_broken = conn->socket == nullptr;
    conn->fd = conn->is_broken ? -1 : descriptor_install(this_job->process, conn->socket);
    return conn;
}

void PQfinish(PGconn *conn)
{
    if (conn != nullptr)
        (void)close(conn->fd);
    free(conn);
}

/* A server that is down has no SQLSTATE to tell. */
void PQreset(PGconn *conn)
{
}

PGVerbosity PQsetErrorVerbosity(PGconn *conn, PGVerbosity verbosity)
{
    return PQERRORS_DEFAULT;
}

int PQconnectionNeedsPassword(const PGconn *conn)
{
    return 0;
}

ConnStatusType PQstatus(const PGconn *conn)
{
    return conn->is_broken ? CONNECTION_BAD : CONNECTION_OK;
}

PGTransactionStatusType PQtransactionStatus(const PGconn *conn)
{
    if (conn->is_broken)
        return PQTRANS_UNKNOWN;
    return conn->is_in_transaction ? PQTRANS_INTRANS : PQTRANS_IDLE;
}

char *PQerrorMessage(const PGconn *conn)
{
    return conn->is_broken ? "the server is down" : "the statement failed";
}

PQconninfoOption *PQconninfo(PGconn *conn)
{
    return PQconninfoParse("", nullptr);
}

int PQsocket(const PGconn *conn)
{
    return conn->fd;
}

int PQbackendPID(const PGconn *conn)
{
    return SERVER_PID;
}

char *PQhost(const PGconn *conn)
{
    return "database";
}

char *PQport(const PGconn *conn)
{
    return "5432";
}

int PQserverVersion(const PGconn *conn)
{
    return 150000;
}

int PQsetnonblocking(PGconn *conn, int is_on)
{
    return 0;
}

int PQenterPipelineMode(PGconn *conn)
{
    conn->is_pipeline = true;
    return 1;
}

PQnoticeReceiver PQsetNoticeReceiver(PGconn *conn, PQnoticeReceiver receiver, void *arg)
{
    return nullptr;
}

/* ---- requests ---- */

static int send_request(PGconn *conn, const struct sql_request *request, const char *text)
{
    struct sql_request **last = &conn->unsent;

    if (conn->is_broken)
        return 0;
    while (*last != nullptr)
        last = &(*last)->next;
    *last = mem_new(1, sizeof(**last));
    **last = *request;
    (*last)->text = mem_strdup(text);
    conn->n_expected++;
    if (!conn->is_pipeline || request->kind == REQUEST_SYNC) {
        descriptor_post(conn->socket->peer, true_us, conn->unsent, NULL_CELL);
        conn->unsent = nullptr;
    }
    return 1;
}

int PQsendQueryParams(PGconn *conn, const char *text, int n, const Oid *types,
                      const char *const *values, const int *lengths, const int *formats,
                      int result_format)
{
    struct sql_request request = {.params.n = (uint32_t)n, .wants_text = result_format == 0};

    for (int i = 0; i < n; i++)
        request.params.at[i] = cell_copy(
            span_of(values[i], lengths != nullptr ? (size_t)lengths[i] : strlen(values[i])));
    return send_request(conn, &request, text);
}

int PQsendQuery(PGconn *conn, const char *text)
{
    return PQsendQueryParams(conn, text, 0, nullptr, nullptr, nullptr, nullptr, 0);
}

int PQsendPrepare(PGconn *conn, const char *name, const char *text, int n, const Oid *types)
{
    MUST(conn->n_prepared < PREPARED_MAX);
    conn->names[conn->n_prepared] = name;
    conn->texts[conn->n_prepared++] = text;
    return send_request(conn, &(struct sql_request){.kind = REQUEST_PREPARE}, "");
}

int PQsendQueryPrepared(PGconn *conn, const char *name, int n, const char *const *values,
                        const int *lengths, const int *formats, int result_format)
{
    for (uint32_t i = 0; i < conn->n_prepared; i++)
        if (strcmp(conn->names[i], name) == 0)
            return PQsendQueryParams(conn, conn->texts[i], n, nullptr, values, lengths, formats,
                                     result_format);
    violation("no abort", "the statement %s is not prepared", name);
}

int PQpipelineSync(PGconn *conn)
{
    return send_request(conn, &(struct sql_request){.kind = REQUEST_SYNC}, "");
}

int PQflush(PGconn *conn)
{
    return 0;
}

/* ---- answers ---- */

int PQconsumeInput(PGconn *conn)
{
    struct packet *packet = conn->is_broken ? nullptr : descriptor_take(conn->socket);
    struct pg_result **last = &conn->results;

    while (*last != nullptr)
        last = &(*last)->next;
    if (packet != nullptr) {
        *last = packet->tag;
        conn->is_broken = packet->tag == nullptr;
    }
    free(packet);
    return !conn->is_broken;
}

int PQisBusy(PGconn *conn)
{
    return conn->n_expected > 0 && conn->results == nullptr && !conn->owes_null && !conn->is_broken;
}

PGresult *PQgetResult(PGconn *conn)
{
    while (PQisBusy(conn)) {
        descriptors_wait(&conn->socket, 1, NEVER);
        (void)PQconsumeInput(conn);
    }
    if (conn->owes_null || conn->n_expected == 0) {
        conn->owes_null = false;
        return nullptr;
    }
    PGresult *result = conn->results;
    if (result == nullptr) {
        result = mem_new(1, sizeof(*result));
        result->status = PGRES_FATAL_ERROR;
    }
    conn->results = result->next;
    conn->is_in_transaction = result->is_in_transaction;
    conn->n_expected--;
    conn->owes_null = result->status != PGRES_PIPELINE_SYNC;
    return result;
}

PGresult *PQexecParams(PGconn *conn, const char *text, int n, const Oid *types,
                       const char *const *values, const int *lengths, const int *formats,
                       int result_format)
{
    (void)PQsendQueryParams(conn, text, n, types, values, lengths, formats, result_format);
    PGresult *result = PQgetResult(conn);

    conn->owes_null = false;
    return result;
}

PGresult *PQexec(PGconn *conn, const char *text)
{
    return PQexecParams(conn, text, 0, nullptr, nullptr, nullptr, nullptr, 0);
}

/* ---- results ---- */

void PQclear(PGresult *result)
{
    if (result != nullptr)
        free(result->sql.rows);
    free(result);
}

ExecStatusType PQresultStatus(const PGresult *result)
{
    return result != nullptr ? result->status : PGRES_FATAL_ERROR;
}

char *PQresultErrorField(const PGresult *result, int field)
{
    return result != nullptr && field == PG_DIAG_SQLSTATE ? (char *)result->sql.error : nullptr;
}

char *PQresultErrorMessage(const PGresult *result)
{
    return result->sql.error != nullptr ? (char *)result->sql.error : "the server is down";
}

char *PQcmdStatus(PGresult *result)
{
    return result->tag;
}

char *PQcmdTuples(PGresult *result)
{
    (void)snprintf(result->n_changed, sizeof(result->n_changed), "%" PRIu64, result->sql.n_changed);
    return result->n_changed;
}

int PQntuples(const PGresult *result)
{
    return result != nullptr ? (int)result->sql.n_rows : 0;
}

int PQnfields(const PGresult *result)
{
    return PQntuples(result) > 0 ? (int)result->sql.rows->n : 0;
}

static struct span cell_at(const PGresult *result, int row, int column)
{
    MUST(result != nullptr && row < PQntuples(result) && column < PQnfields(result));
    return result->sql.rows[row].at[column];
}

int PQgetisnull(const PGresult *result, int row, int column)
{
    return cell_at(result, row, column).data == nullptr;
}

int PQgetlength(const PGresult *result, int row, int column)
{
    return (int)cell_at(result, row, column).size;
}

char *PQgetvalue(const PGresult *result, int row, int column)
{
    return PQgetisnull(result, row, column) ? "" : (char *)cell_at(result, row, column).data;
}

/* NOLINTEND(readability-identifier-naming,readability-function-size) */
