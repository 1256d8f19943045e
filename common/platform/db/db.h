/*
 * db - one PostgreSQL connection that never blocks the loop.
 *
 * libpq in pipeline mode. The owner polls db_fd for db_events, calls db_ready,
 * and again no later than db_deadline_ms. Statements are prepared once per
 * connection and named by their index in the setup's table; parameters and
 * results are binary. Every statement's `done` is called exactly once, from
 * db_ready, in order.
 *
 * A connection is *up* when the server has proved durable (fsync,
 * full_page_writes, synchronous_commit), has a schema version in range, and the
 * fence is held. It is dropped when the server takes longer than timeout_ms,
 * and when a statement fails: whatever was in flight then has an unknown
 * outcome, and the owner re-reads or repeats it after the next `up`. It reconnects
 * by itself after 0.1 to 5 s with jitter; but not after a final error (db_is_final).
 * An idle connection tests itself (db_probe.c), and a new one refuses a database that is not the
 * one it has known (db_fence.c).
 *
 * Ownership: parameters are copied out during the call, rows are borrowed for the
 * callback. Limits: DB_PARAMS_MAX parameters, DB_PENDING_MAX statements in flight.
 */
#ifndef APM2_DB_H
#define APM2_DB_H

#include "common/pure/base/err.h"
#include "common/pure/base/ids.h"
#include "common/pure/health/db_cause.h"

/* What an operator reads when `database` leads to PgBouncer or its like. */
#define DB_POOLED_TEXT                                                                             \
    "a connection pooler stands between this node and PostgreSQL: set `database` to the server "   \
    "itself"

#define DB_PARAMS_MAX 16u
#define DB_PENDING_MAX 1024u
#define DB_DETAIL_MAX 512u

enum db_type { DB_NULL, DB_U64, DB_BYTES, DB_TEXT, DB_ARRAY };

/* One binary parameter. ARRAY: what db_array built. */
struct db_param {
    enum db_type type;
    uint64_t u64;
    struct span bytes;
};

static inline struct db_param db_u64(uint64_t value)
{
    return (struct db_param){.type = DB_U64, .u64 = value};
}

/* To compare rows with a number that somebody else chose: no row has a larger one than PostgreSQL
 * knows, where arithmetic with it fails. */
static inline struct db_param db_limit(uint64_t value)
{
    return db_u64(value < INT64_MAX ? value : INT64_MAX);
}

static inline struct db_param db_bytes(struct span bytes)
{
    return (struct db_param){.type = DB_BYTES, .bytes = bytes};
}

static inline struct db_param db_hash(const struct hash *hash)
{
    return db_bytes(span_of(hash->b, sizeof(hash->b)));
}

/* Empty bytes stand for NULL. */
static inline struct db_param db_bytes_or_null(struct span bytes)
{
    return bytes.size == 0 ? (struct db_param){.type = DB_NULL} : db_bytes(bytes);
}

static inline struct db_param db_text(struct span text)
{
    return (struct db_param){.type = DB_TEXT, .bytes = text};
}

/* What a statement gave. Borrowed for the callback. */
struct db_rows;
uint32_t db_rows_n(const struct db_rows *rows);
uint32_t db_rows_columns(const struct db_rows *rows);
/* Rows an INSERT, UPDATE or DELETE touched. */
uint64_t db_rows_changed(const struct db_rows *rows);
/* 0 and empty for NULL and for a column of another size. */
uint64_t db_get_u64(const struct db_rows *rows, uint32_t row, uint32_t column);
struct span db_get_bytes(const struct db_rows *rows, uint32_t row, uint32_t column);
struct hash db_get_hash(const struct db_rows *rows, uint32_t row, uint32_t column);

/* SQLSTATE class XX: corrupted data or index, or an internal error, as bad bytes cause them. */
static inline bool db_state_is_damage(const char *state)
{
    return strncmp(state, "XX", 2) == 0;
}

/* rows is NULL unless err is APM_OK. DB_FAILED: the server refused the statement
 * or one before it. DB_UNREACHABLE: the connection was lost, outcome unknown. DB_DAMAGED: the
 * server cannot read its own files. */
typedef void db_done(void *context, enum apm_err err, const struct db_rows *rows);

struct db_statement {
    const char *name;
    const char *sql; /* with casts: $1::bigint */
};

/* Statements that a module other than the connection's owner defines. */
struct db_statements {
    const struct db_statement *list;
    uint32_t n;
};
#define DB_SHARED_MAX 8u

/* One statement with its parameters, whose bytes are borrowed. With it, a module that owns some SQL
 * lets its caller choose the connection: db_send, or db_console_query. */
struct db_query {
    const struct db_statement *statement;
    uint32_t n_params;
    struct db_param params[DB_PARAMS_MAX];
};
#define DB_QUERY(statement, ...)                                                                   \
    ((struct db_query){(statement),                                                                \
                       sizeof((struct db_param[]){__VA_ARGS__}) / sizeof(struct db_param),         \
                       {__VA_ARGS__}})

#define DB_FENCED_TEXT                                                                             \
    "another process has taken this node's database, or the fence's row was deleted"

/* True while the epoch $1 is the newest of this service. Each writing statement checks it, so
 * that a process that lost the database to another one writes nothing. */
#define DB_IF_FENCED(service)                                                                      \
    "EXISTS (SELECT 1 FROM fence WHERE service = '" service "' AND epoch = $1::bigint)"
/* With this shared lock, the next owner's new fence epoch has to wait for this transaction, and
 * that owner then reads what was written here. */
#define DB_HOLD_FENCE(service)                                                                     \
    "SELECT epoch FROM fence WHERE service = '" service "' AND epoch = $1::bigint FOR SHARE"

/* The advisory lock that a service holds while it is connected. */
int64_t db_fence_lock(const char *service);

/* What to do about a table that is gone: no migration runs twice. */
#define DB_NEW_DATABASE "give the node a new database: see \"A damaged ledger\" in the runbook"
/* For a row that a migration has inserted. With SCHEMA_VERSION, apm2d runs that command itself. */
#define DB_ROW_DELETED(table)                                                                      \
    "this service's row of the table " table " was deleted: `apm2 db migrate` puts it back"
#define DB_MIGRATIONS_LOST                                                                         \
    "the table schema_migration was emptied or dropped, so the other tables' version is unknown"

/* For services that bear the migrations to come: those only add what others write. */
#define DB_SCHEMA_MAX 99u
#define DB_TIMEOUT_MS 10000u

/* A number in the database that only grows. If it is lower than what the owner has seen committed,
 * an older copy has replaced the database. */
struct db_mark {
    const char *sql;       /* its first value */
    const uint64_t *least; /* the owner's; 0: nothing is known */
};
#define DB_MARKS_MAX 2u

struct db_setup {
    const char *conninfo; /* keywords or URI, as libpq takes them */
    const char *service;  /* "apm2-consensus" and "n1": operators see apm2-consensus/n1 */
    const char *node;
    const struct db_statement *statements;
    uint32_t n_statements;
    const struct db_statements *shared[DB_SHARED_MAX]; /* prepared as well, for db_send; or NULL */
    uint64_t schema_min;                               /* migrations this program can work with */
    uint64_t schema_max;
    const char *fence;   /* take this service's fence; NULL = no fence */
    bool plans_once;     /* plan each statement once, without its parameters' values */
    uint64_t timeout_ms; /* longest silence of the server with work in flight; 0: DB_TIMEOUT_MS */
    uint64_t seed;       /* of the reconnect jitter */
    struct db_mark marks[DB_MARKS_MAX];
    uint64_t *birth_us;    /* when the tables were made, for connections that share it; or NULL */
    bool tries_connecting; /* of a group: see db_checkup.h */
    void *context;
    void (*on_up)(void *context);
    /* Connection lost or not made; the pending statements have been called off. */
    void (*on_down)(void *context, enum apm_err err);
    /* After on_down, on an error that waiting does not cure: it will not connect again. */
    void (*on_failed)(void *context, enum apm_err err, const char *detail);
};

struct db;

/* Borrows the setup's statements for its life. Connects from db_ready. */
struct db *db_new(const struct db_setup *setup);
/* Drops the connection; pending callbacks are not called any more. */
void db_destroy(struct db **db);

int db_fd(const struct db *db);       /* -1 while there is no socket */
short db_events(const struct db *db); /* POLLIN, POLLOUT */
uint64_t db_deadline_ms(const struct db *db);
void db_ready(struct db *db, uint64_t now_ms);

bool db_is_up(const struct db *db);
/* Why it is not up: for readyz and logs. "" when it is. */
const char *db_detail(const struct db *db);
enum apm_err db_last_error(const struct db *db);
/* Errors that waiting does not cure: FENCED, SCHEMA_VERSION, CONFIG. */
bool db_is_final(enum apm_err err);
/* False: it is up, and answers in time. */
bool db_has_symptoms(const struct db *db, uint64_t now_ms, struct db_symptoms *ret_symptoms);

/* The epoch held (0 before the first `up`). A parameter of every guarded write. */
uint64_t db_fence_epoch(const struct db *db);

/* One statement to run. `done` may be NULL: its failure still fails the batch. */
struct db_call {
    uint32_t statement;
    uint32_t n_params;
    const struct db_param *params;
    db_done *done;
    void *context;
};

/* Only while up. Calls up to the next db_flush, or from
 * db_begin to db_commit, succeed or fail together. */
void db_run(struct db *db, const struct db_call *call);
/* The same for a query; its statement is one of the setup's, its own or shared. */
void db_send(struct db *db, struct db_query query, db_done *done, void *context);
void db_flush(struct db *db);

void db_begin(struct db *db);
/* APM_OK only when the server answered with the tag COMMIT: a transaction that
 * failed answers a COMMIT with success and the tag ROLLBACK. */
void db_commit(struct db *db, db_done *done, void *context);

/* A binary array parameter under construction; grows as needed. */
enum db_element { DB_OF_U64, DB_OF_BYTES, DB_OF_TEXT };

struct db_array {
    enum db_element element;
    uint32_t n;
    uint8_t *data;
    size_t size;
    size_t capacity;
};

void db_array_init(struct db_array *array, enum db_element element);
void db_array_release(struct db_array *array);
/* Empties it, keeps the memory. */
void db_array_clear(struct db_array *array);
void db_array_add_u64(struct db_array *array, uint64_t value);
/* Of a BYTES or TEXT array; data == NULL stands for NULL. */
void db_array_add(struct db_array *array, struct span bytes);
struct db_param db_array_param(const struct db_array *array);

#endif
