/* The registry's SQL. */
#include "services/schema-registry/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db_group.h"
#include "common/platform/keys/kernel_schema.h"
#include "common/platform/os/mem.h"

#define FENCE "apm2-schema-registry"
#define SCHEMA_MIN 5u
/* A schema's text, and how many rows are ever read at once. */
#define TEXT_BYTES_MAX (256u * KIB)
#define ROWS_MAX 10000u

enum statement { STORE_CLEAR, STORE_PUT, STORE_LIST, STORE_REMOVE, STORE_STATEMENTS };

static const struct db_statement statements[STORE_STATEMENTS] = {
    /* Rows that contradict the one that is to be there: a disk or a person changed them. */
    [STORE_CLEAR] = {"clear", "DELETE FROM schema_text WHERE (digest = $2::bytea OR"
                              " (namespace, type, version) = ($3::text, $4::text, $5::bigint))"
                              " AND (digest, namespace, type, version, text) <>"
                              " ($2::bytea, $3::text, $4::text, $5::bigint, $6::text)"
                              " AND " DB_IF_FENCED(FENCE)},
    [STORE_PUT] = {"put", "INSERT INTO schema_text (digest, namespace, type, version, text)"
                          " SELECT $2::bytea, $3::text, $4::text, $5::bigint, $6::text"
                          " WHERE " DB_IF_FENCED(FENCE) " ON CONFLICT (digest) DO NOTHING"},
    [STORE_LIST] = {"list", "SELECT digest, type, text FROM schema_text ORDER BY type, version"
                            " LIMIT $1::bigint"},
    [STORE_REMOVE] = {"remove", "DELETE FROM schema_text WHERE digest = $2::bytea"
                                " AND " DB_IF_FENCED(FENCE)},
};

struct store {
    struct store_events events;
    struct db_group group;
    struct db *db;           /* its only connection */
    uint64_t n_new, n_wrong; /* rows written since `up`, and those in their place before */
};

static void on_up(void *context)
{
    struct store *store = context;

    store->n_new = store->n_wrong = 0;
    store->events.up(store->events.context);
    db_flush(store->db);
}

bool store_renew(struct store *store)
{
    if (!store_is_up(store))
        return false;
    on_up(store);
    return true;
}

struct store *store_new(const struct store_config *config, const struct store_events *events,
                        struct loop *loop)
{
    struct store *store = mem_new(1, sizeof(*store));

    store->events = *events;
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
    if (*store == NULL)
        return;
    db_group_release(&(*store)->group);
    free(*store);
    *store = NULL;
}

bool store_is_up(const struct store *store)
{
    return db_group_is_up(&store->group);
}

const char *store_detail(const struct store *store)
{
    return db_group_detail(&store->group);
}

static void on_clear(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    store->n_wrong += err == APM_OK ? db_rows_changed(rows) : 0;
}

static void on_put(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    store->n_new += err == APM_OK ? db_rows_changed(rows) : 0;
}

void store_put(struct store *store, const struct store_schema *schema)
{
    const struct db_param params[] = {db_u64(db_fence_epoch(store->db)),
                                      db_hash(&schema->digest),
                                      db_text(schema->space),
                                      db_text(schema->type),
                                      db_u64(schema->version),
                                      db_text(schema->text)};
    const struct db_call clear = {STORE_CLEAR, N_ELEMENTS(params), params, on_clear, store};
    const struct db_call put = {STORE_PUT, N_ELEMENTS(params), params, on_put, store};

    db_run(store->db, &clear);
    db_run(store->db, &put);
}

/* Does the row's text say what its digest says? */
static bool is_sound(const struct db_rows *rows, uint32_t row, char *text)
{
    struct hash stored = db_get_hash(rows, row, 0), digest;
    struct span bytes = db_get_bytes(rows, row, 2);

    if (bytes.size > TEXT_BYTES_MAX)
        return false;
    memcpy(text, bytes.data, bytes.size);
    text[bytes.size] = 0;
    return kernel_schema_digest(text, &digest) == APM_OK && hash_eq(&digest, &stored);
}

static void on_removed(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (err == APM_ERR_DB_UNREACHABLE)
        return; /* all begins again when it is back */
    if (err != APM_OK || db_rows_changed(rows) == 0) {
        db_group_fail(&store->group, APM_ERR_CORRUPT,
                      "schema_text has a row that does not match its digest and cannot be removed: "
                      "drop the table, and run `apm2 db migrate`");
        return;
    }
    store->n_wrong += db_rows_changed(rows);
    store_check(store);
    db_flush(store->db);
}

/* Nobody can use such a text. If another version of the program has the right one, it writes it. */
static void remove_row(struct store *store, struct span digest)
{
    const struct db_param params[] = {db_u64(db_fence_epoch(store->db)), db_bytes(digest)};
    const struct db_call call = {STORE_REMOVE, N_ELEMENTS(params), params, on_removed, store};

    db_run(store->db, &call);
    db_flush(store->db);
}

/* The supervisor then runs the migrations, which make a dropped table anew. */
static void fail_unreadable(struct store *store)
{
    char detail[512];

    (void)snprintf(detail, sizeof(detail),
                   "schema_text cannot be read (%s); if it was dropped, run `apm2 db migrate`",
                   db_detail(store->db));
    db_group_fail(&store->group, APM_ERR_SCHEMA_VERSION, detail);
}

static void on_rows(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    char *text = mem_new(TEXT_BYTES_MAX + 1, 1);
    uint32_t row = 0;

    while (err == APM_OK && row < db_rows_n(rows) && is_sound(rows, row, text))
        row++;
    if (err == APM_OK && row < db_rows_n(rows))
        remove_row(store, db_get_bytes(rows, row, 0));
    else if (err == APM_OK && store->group.failure == APM_OK)
        store->events.checked(store->events.context,
                              &(struct store_found){db_rows_n(rows), store->n_new, store->n_wrong});
    if (err == APM_ERR_DB_FAILED || err == APM_ERR_DB_DAMAGED)
        fail_unreadable(store);
    free(text);
}

void store_check(struct store *store)
{
    const struct db_param params[] = {db_u64(ROWS_MAX)};
    const struct db_call call = {STORE_LIST, N_ELEMENTS(params), params, on_rows, store};

    db_run(store->db, &call);
}
