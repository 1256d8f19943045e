/* The registry's SQL. */
#include "services/schema-registry/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db_group.h"
#include "common/platform/os/buf.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

#define FENCE "apm2-schema-registry"
constexpr unsigned SCHEMA_MIN = 13;
/* More than PostgreSQL's index allows. */
#define KEY_BYTES_MAX MIB

#define COLUMNS                                                                                    \
    "digest, namespace, type, version, text, prefix, definition, definition_digest,"               \
    " registered_by, registered_ms, height, seq"
enum column {
    COLUMN_KEY,
    COLUMN_SPACE,
    COLUMN_TYPE,
    COLUMN_VERSION,
    COLUMN_TEXT,
    COLUMN_PREFIX,
    COLUMN_DEFINITION,
    COLUMN_DIGEST,
    COLUMN_REGISTERED_BY,
    COLUMN_REGISTERED_MS,
    COLUMN_HEIGHT,
    COLUMN_SEQ,
    COLUMN_END,
};

enum statement { STORE_PUT, STORE_LIST, STORE_REMOVE, STORE_EXISTS, STORE_COUNT, STORE_STATEMENTS };

static const struct db_statement statements[STORE_STATEMENTS] = {
    [STORE_PUT] = {"put", "INSERT INTO schema_text (" COLUMNS ") SELECT $2::bytea, $3::text,"
                          " $4::text, $5::bigint, $6::text, $7::text, $8::bytea, $9::bytea,"
                          " $10::bytea, $11::bigint, $12::bigint, $13::bigint"
                          " WHERE " DB_IF_FENCED(FENCE) " ON CONFLICT (digest) DO NOTHING"},
    [STORE_LIST] = {"list", "SELECT " COLUMNS " FROM schema_text WHERE digest >= $1::bytea"
                            " ORDER BY digest LIMIT $2::bigint"},
    [STORE_REMOVE] = {"remove", "DELETE FROM schema_text WHERE digest = $2::bytea"
                                " AND " DB_IF_FENCED(FENCE)},
    /* A statement on a dropped table would end the service, and with it the alert. */
    [STORE_EXISTS] = {"exists", "SELECT (to_regclass('schema_text') IS NOT NULL)::int::bigint"},
    [STORE_COUNT] = {"count", "SELECT count(*) FROM schema_text"},
};

struct store {
    struct store_events events;
    struct db_group group;
    struct db *db;   /* its only connection */
    struct buf from; /* the least key that the read has not seen */
    uint64_t n_new;  /* of the write under way */
};

static void on_up(void *context)
{
    struct store *store = context;

    store->n_new = 0;
    store->events.up(store->events.context);
}

struct store *store_new(const struct store_config *config, const struct store_events *events,
                        struct loop *loop)
{
    struct store *store = mem_new(1, sizeof(*store));

    store->events = *events;
    buf_init(&store->from, KEY_BYTES_MAX);
    const struct db_setup setup = {
        .conninfo = config->conninfo,
        .service = FENCE,
        .node = config->node,
        .statements = statements,
        .n_statements = STORE_STATEMENTS,
        .schema_min = SCHEMA_MIN,
        .seed = config->seed,
        .context = events->context,
        .on_failed = events->failed,
    };
    db_group_init(&store->group, &setup);
    store->db = db_group_add(&store->group, &(struct db_role){.context = store, .on_up = on_up});
    db_group_attach(&store->group, loop);
    return store;
}

void store_destroy(struct store **store)
{
    if (*store == nullptr)
        return;
    db_group_release(&(*store)->group);
    buf_release(&(*store)->from);
    free(*store);
    *store = nullptr;
}

bool store_is_up(const struct store *store)
{
    return db_group_is_up(&store->group);
}

const char *store_detail(const struct store *store)
{
    return db_group_detail(&store->group);
}

const struct db_finding *store_finding(const struct store *store)
{
    return db_group_finding(&store->group);
}

/* Whether an operation goes on. If the server refused it, the service ends. The supervisor then
 * runs the migrations, which make a dropped table anew. */
static bool goes_on(struct store *store, enum apm_err err)
{
    char detail[DB_DETAIL_MAX + 96];

    if (err == APM_ERR_DB_FAILED || err == APM_ERR_DB_DAMAGED) {
        (void)snprintf(detail, sizeof(detail),
                       "schema_text cannot be read (%s); if it was dropped, run `apm2 db migrate`",
                       db_detail(store->db));
        db_group_fail(&store->group, APM_ERR_SCHEMA_VERSION, detail);
    }
    return err == APM_OK && store_is_up(store);
}

static void run_alone(struct store *store, enum statement statement, db_done *done)
{
    db_run(store->db, &(struct db_call){statement, 0, nullptr, done, store});
    db_flush(store->db);
}

/* ---- reading ---- */

static bool copy_text(struct span text, char *out, size_t capacity)
{
    if (text.size == 0 || text.size >= capacity)
        return false;
    memcpy(out, text.data, text.size);
    return true;
}

static bool read_registration(const struct db_rows *rows, uint32_t i, struct schema_row *row)
{
    const struct hash key = db_get_hash(rows, i, COLUMN_REGISTERED_BY);

    memcpy(row->registered_by.b, key.b, sizeof(key.b));
    row->digest = db_get_hash(rows, i, COLUMN_DIGEST);
    row->registered_ms = db_get_u64(rows, i, COLUMN_REGISTERED_MS);
    row->height = db_get_u64(rows, i, COLUMN_HEIGHT);
    row->seq = db_get_u64(rows, i, COLUMN_SEQ);
    return copy_text(db_get_bytes(rows, i, COLUMN_PREFIX), row->prefix, sizeof(row->prefix));
}

static struct store_row row_at(const struct db_rows *rows, uint32_t i)
{
    struct store_row stored = {.key = db_get_bytes(rows, i, COLUMN_KEY),
                               .text = db_get_bytes(rows, i, COLUMN_TEXT),
                               .definition = db_get_bytes(rows, i, COLUMN_DEFINITION)};
    struct schema_row *row = &stored.row;

    for (uint32_t column = COLUMN_PREFIX; column < COLUMN_END; column++)
        row->is_registered |= db_get_bytes(rows, i, column).size > 0;
    row->digest = db_get_hash(rows, i, COLUMN_KEY);
    row->version = db_get_u64(rows, i, COLUMN_VERSION);
    row->size = row->is_registered ? stored.definition.size : stored.text.size;
    bool fits = copy_text(db_get_bytes(rows, i, COLUMN_SPACE), row->space, sizeof(row->space)) &&
                copy_text(db_get_bytes(rows, i, COLUMN_TYPE), row->type, sizeof(row->type)) &&
                (!row->is_registered || read_registration(rows, i, row));
    schema_row_seal(row);
    stored.is_well_formed = fits && span_eq(stored.key, hash_span(&row->id));
    return stored;
}

static void on_removed(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (err != APM_ERR_DB_UNREACHABLE && (err != APM_OK || db_rows_changed(rows) == 0))
        db_group_fail(&store->group, APM_ERR_CORRUPT,
                      "schema_text has a row that does not match its digest and cannot be removed: "
                      "drop the table, and run `apm2 db migrate`");
}

static void remove_row(struct store *store, struct span key)
{
    const struct db_param params[] = {db_u64(db_fence_epoch(store->db)), db_bytes(key)};

    db_run(store->db,
           &(struct db_call){STORE_REMOVE, N_ELEMENTS(params), params, on_removed, store});
}

static void read_page(struct store *store);

static void on_page(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (!goes_on(store, err))
        return;
    if (db_rows_n(rows) == 0) {
        store->events.read(store->events.context);
        return;
    }
    for (uint32_t i = 0; i < db_rows_n(rows) && store_is_up(store); i++) {
        const struct store_row row = row_at(rows, i);
        buf_clear(&store->from);
        (void)buf_append_span(&store->from, row.key);
        (void)buf_char(&store->from, 0);
        if (!store->events.keeps(store->events.context, &row))
            remove_row(store, row.key);
    }
    if (store_is_up(store))
        read_page(store);
}

static void read_page(struct store *store)
{
    const struct db_param params[] = {db_bytes(span_of(buf_str(&store->from), store->from.size)),
                                      db_u64(STORE_PAGE_ROWS)};

    db_run(store->db, &(struct db_call){STORE_LIST, N_ELEMENTS(params), params, on_page, store});
    db_flush(store->db);
}

void store_read(struct store *store)
{
    buf_clear(&store->from);
    read_page(store);
}

/* ---- writing ---- */

static void on_put(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    store->n_new += err == APM_OK ? db_rows_changed(rows) : 0;
}

void store_put(struct store *store, const struct store_row *stored)
{
    const struct schema_row *row = &stored->row;
    struct db_param params[] = {db_u64(db_fence_epoch(store->db)),
                                db_hash(&row->id),
                                db_text(log_text(row->space)),
                                db_text(log_text(row->type)),
                                db_u64(row->version),
                                db_text(stored->text),
                                db_text(log_text(row->prefix)),
                                db_bytes(stored->definition),
                                db_hash(&row->digest),
                                db_bytes(span_of(row->registered_by.b, sizeof(struct key))),
                                db_u64(row->registered_ms),
                                db_u64(row->height),
                                db_u64(row->seq)};

    for (size_t i = 1 + COLUMN_PREFIX; !row->is_registered && i < N_ELEMENTS(params); i++)
        params[i] = (struct db_param){.type = DB_NULL};
    db_run(store->db, &(struct db_call){STORE_PUT, N_ELEMENTS(params), params, on_put, store});
}

/* A write that fails, as on a full disk, only costs the connection, and is tried again. */
static void on_written(void *context, enum apm_err err, const struct db_rows *)
{
    struct store *store = context;
    const uint64_t n_new = store->n_new;

    store->n_new = 0;
    if (err == APM_OK && store_is_up(store))
        store->events.written(store->events.context, n_new);
}

void store_write(struct store *store)
{
    db_flush(store->db);
    run_alone(store, STORE_EXISTS, on_written);
}

/* ---- counting ---- */

static void on_count(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (goes_on(store, err))
        store->events.counted(store->events.context, db_get_u64(rows, 0, 0));
}

static void on_exists(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (!goes_on(store, err))
        return;
    if (db_get_u64(rows, 0, 0) == 0)
        store->events.counted(store->events.context, 0);
    else
        run_alone(store, STORE_COUNT, on_count);
}

void store_count(struct store *store)
{
    run_alone(store, STORE_EXISTS, on_exists);
}
