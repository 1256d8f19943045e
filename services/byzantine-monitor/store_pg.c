/* The monitor's SQL, and its one connection. */
#include "services/byzantine-monitor/store.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/db/db_group.h"
#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/os/mem.h"

#define FENCE "apm2-byzantine-monitor"
constexpr unsigned SCHEMA_MIN = 6;

#define IF_FENCED DB_IF_FENCED(FENCE)

#define ROW_COLUMNS                                                                                \
    "id, number, kind, what, is_attributable, validator, validator_id, epoch, term, seq, n,"       \
    " first_ms, last_ms, record, ack_ms, ack_reason"

/* Indices into the table of statements. */
enum store_statement {
    STORE_GET_PAST,
    STORE_COUNT,
    STORE_SET_SOURCE,
    STORE_SET_CURSOR,
    STORE_PUT,
    STORE_LIST,
    STORE_FIND,
    STORE_NEXT_PROOF,
    STORE_ACKNOWLEDGE,
    STORE_STATEMENTS,
};

struct op {
    struct store *store;
    bool is_active;
    bool is_fenced;             /* another process writes these tables now */
    struct store_reader reader; /* `row` NULL: a write */
};

struct store {
    struct db_group group;
    struct db *db; /* its only connection */
    struct store_events events;
    bool is_reading_epochs;
    struct op ops[STORE_OPS_MAX];
};

static const struct db_statement statements[STORE_STATEMENTS] = {
    [STORE_GET_PAST] = {"get_past", "SELECT s.source, s.number, c.cursor FROM evidence_source s,"
                                    " evidence_cursor c WHERE s.id = 1 AND c.id = 1"},
    [STORE_COUNT] = {"count",
                     "SELECT kind, count(*), sum(CASE WHEN ack_ms = 0 THEN 1 ELSE 0 END)::bigint,"
                     " max(number * is_attributable)"
                     " FROM evidence GROUP BY kind"},
    [STORE_SET_SOURCE] = {"set_source",
                          "UPDATE evidence_source SET source = $2::bigint, number = $3::bigint"
                          " WHERE id = 1 AND " IF_FENCED},
    [STORE_SET_CURSOR] = {"set_cursor", "UPDATE evidence_cursor SET cursor = $2::bigint"
                                        " WHERE id = 1 AND " IF_FENCED},
    /* An offence counts once, however often it is shown; what a session brings adds up. */
    [STORE_PUT] = {"put",
                   "INSERT INTO evidence AS e (id, number, kind, what, is_attributable,"
                   " validator, validator_id, epoch, term, seq, n, first_ms, last_ms, record)"
                   " SELECT $2::bytea, (SELECT coalesce(max(number), 0) + 1 FROM evidence),"
                   " $3::bigint, $4::bigint, $5::bigint, $6::bigint, $7::text, $8::bigint,"
                   " $9::bigint, $10::bigint, $11::bigint, $12::bigint, $13::bigint, $14::bytea"
                   " WHERE " IF_FENCED " AND (EXISTS (SELECT 1 FROM evidence WHERE id = $2::bytea)"
                   " OR (SELECT count(*) FROM evidence WHERE validator_id = $7::text"
                   " AND kind = $3::bigint) < $15::bigint)"
                   " ON CONFLICT (id) DO UPDATE SET"
                   " n = CASE WHEN e.is_attributable = 1 THEN e.n ELSE e.n + excluded.n END,"
                   " last_ms = CASE WHEN e.is_attributable = 1 THEN e.last_ms"
                   " ELSE greatest(e.last_ms, excluded.last_ms) END,"
                   " record = CASE WHEN e.is_attributable = 1"
                   " THEN least(e.record, excluded.record) ELSE e.record END"},
    [STORE_LIST] = {"list", "SELECT " ROW_COLUMNS " FROM evidence WHERE number < $1::bigint"
                            " AND (kind = $2::bigint OR $2::bigint = 0) ORDER BY number DESC"
                            " LIMIT $3::bigint"},
    [STORE_FIND] = {"find", "SELECT " ROW_COLUMNS " FROM evidence"
                            " WHERE substring(id FROM 1 FOR $2::bigint::int) = $1::bytea LIMIT 2"},
    [STORE_NEXT_PROOF] = {"next_proof", "SELECT " ROW_COLUMNS " FROM evidence"
                                        " WHERE number > $1::bigint AND is_attributable = 1"
                                        " ORDER BY number LIMIT 1"},
    [STORE_ACKNOWLEDGE] = {"acknowledge",
                           "UPDATE evidence SET ack_reason = CASE WHEN ack_ms = 0 THEN $4::text"
                           " ELSE ack_reason END, ack_ms = CASE WHEN ack_ms = 0 THEN $3::bigint"
                           " ELSE ack_ms END WHERE id = $2::bytea AND " IF_FENCED},
};

/* ---- what the tables say after a (re)connect ---- */

static void on_past(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    if (err == APM_OK && db_rows_n(rows) == 1)
        store->events.up(store->events.context, db_get_u64(rows, 0, 0), db_get_u64(rows, 0, 1),
                         db_get_u64(rows, 0, 2));
    else if (err == APM_OK)
        db_group_fail(&store->group, APM_ERR_SCHEMA_VERSION,
                      DB_ROW_DELETED("evidence_source or evidence_cursor"));
}

static void on_count(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    struct store_counts counts = {.newest_proof = 0};

    if (err != APM_OK)
        return;
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        uint64_t kind = db_get_u64(rows, i, 0);
        if (kind < STORE_KINDS) {
            counts.kept[kind] = db_get_u64(rows, i, 1);
            counts.unacknowledged[kind] = db_get_u64(rows, i, 2);
        }
        if (db_get_u64(rows, i, 3) > counts.newest_proof)
            counts.newest_proof = db_get_u64(rows, i, 3);
    }
    store->events.counted(store->events.context, &counts);
}

/* Asks for the counts anew; `counted` gets them. */
static void store_count(struct store *store)
{
    db_run(store->db, &(struct db_call){STORE_COUNT, 0, nullptr, on_count, store});
}

static void on_up(void *context)
{
    struct store *store = context;

    store_count(store);
    db_run(store->db, &(struct db_call){STORE_GET_PAST, 0, nullptr, on_past, store});
    db_flush(store->db);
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
        .shared = {&ledger_view_epoch_statements},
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

/* ---- writes and reads under way, each answered once ---- */

static enum apm_err take_op(struct store *store, struct op **ret_op)
{
    if (!store_is_up(store))
        return APM_ERR_DB_UNREACHABLE;
    for (uint32_t i = 0; i < STORE_OPS_MAX; i++) {
        if (store->ops[i].is_active)
            continue;
        store->ops[i] = (struct op){.store = store, .is_active = true};
        *ret_op = &store->ops[i];
        return APM_OK;
    }
    return APM_ERR_BUSY;
}

static void on_written(void *context, enum apm_err err, const struct db_rows *)
{
    struct op *op = context;
    struct store_reader reader = op->reader;

    op->is_active = false;
    if (err == APM_OK && op->is_fenced)
        err = APM_ERR_FENCED;
    reader.done(reader.context, err);
}

/* The row that says where a batch came from is always there: untouched means fenced. */
static void on_origin(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct op *op = context;

    op->is_fenced = err == APM_OK && db_rows_changed(rows) == 0;
}

static void put(struct store *store, const struct store_row *row)
{
    const struct db_param params[] = {
        db_u64(db_fence_epoch(store->db)),
        db_hash(&row->id),
        db_u64(row->kind),
        db_u64(row->what),
        db_u64(row->is_attributable),
        db_u64(row->validator),
        db_text(row->validator_id),
        db_u64(row->rank.epoch),
        db_u64(row->rank.term),
        db_u64(row->rank.seq),
        db_u64(row->n),
        db_u64(row->first_ms),
        db_u64(row->last_ms),
        db_bytes(row->record),
        db_u64(STORE_ROWS_PER_MEMBER),
    };
    db_run(store->db, &(struct db_call){STORE_PUT, N_ELEMENTS(params), params, nullptr, nullptr});
}

static void put_origin(struct op *op, const struct store_batch *batch)
{
    struct store *store = op->store;
    const struct db_param source[] = {db_u64(db_fence_epoch(store->db)), db_u64(batch->source),
                                      db_u64(batch->number)};
    const struct db_param cursor[] = {db_u64(db_fence_epoch(store->db)), db_u64(batch->number)};

    if (batch->origin == STORE_FROM_REPORT)
        db_run(store->db,
               &(struct db_call){STORE_SET_SOURCE, N_ELEMENTS(source), source, on_origin, op});
    else
        db_run(store->db,
               &(struct db_call){STORE_SET_CURSOR, N_ELEMENTS(cursor), cursor, on_origin, op});
}

enum apm_err store_keep(struct store *store, const struct store_batch *batch, store_done *done,
                        void *context)
{
    struct op *op = nullptr;
    enum apm_err err = take_op(store, &op);

    if (err != APM_OK)
        return err;
    op->reader = (struct store_reader){.context = context, .done = done};
    db_begin(store->db);
    put_origin(op, batch);
    for (uint32_t i = 0; i < batch->n; i++)
        put(store, &batch->rows[i]);
    store_count(store);
    db_commit(store->db, on_written, op);
    return APM_OK;
}

static struct store_row row_of(const struct db_rows *rows, uint32_t i)
{
    return (struct store_row){
        .id = db_get_hash(rows, i, 0),
        .number = db_get_u64(rows, i, 1),
        .kind = db_get_u64(rows, i, 2),
        .what = db_get_u64(rows, i, 3),
        .is_attributable = db_get_u64(rows, i, 4) != 0,
        .validator = db_get_u64(rows, i, 5),
        .validator_id = db_get_bytes(rows, i, 6),
        .rank = {db_get_u64(rows, i, 7), db_get_u64(rows, i, 8), db_get_u64(rows, i, 9)},
        .n = db_get_u64(rows, i, 10),
        .first_ms = db_get_u64(rows, i, 11),
        .last_ms = db_get_u64(rows, i, 12),
        .record = db_get_bytes(rows, i, 13),
        .ack_ms = db_get_u64(rows, i, 14),
        .ack_reason = db_get_bytes(rows, i, 15),
    };
}

static void on_rows(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct op *op = context;
    struct store_reader reader = op->reader;
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;

    op->is_active = false;
    for (uint32_t i = 0; i < n; i++) {
        struct store_row row = row_of(rows, i);
        reader.row(reader.context, &row);
    }
    reader.done(reader.context, err);
}

static enum apm_err read_rows(struct store *store, struct db_call *call,
                              const struct store_reader *reader)
{
    struct op *op = nullptr;
    enum apm_err err = take_op(store, &op);

    if (err != APM_OK)
        return err;
    op->reader = *reader;
    call->done = on_rows;
    call->context = op;
    db_run(store->db, call);
    db_flush(store->db);
    return APM_OK;
}

enum apm_err store_list(struct store *store, const struct store_list *list,
                        const struct store_reader *reader)
{
    const struct db_param params[] = {db_u64(list->before), db_u64(list->kind),
                                      db_u64(list->limit)};
    struct db_call call = {STORE_LIST, N_ELEMENTS(params), params, nullptr, nullptr};

    return read_rows(store, &call, reader);
}

enum apm_err store_find(struct store *store, struct span prefix, const struct store_reader *reader)
{
    const struct db_param params[] = {db_bytes(prefix), db_u64(prefix.size)};
    struct db_call call = {STORE_FIND, N_ELEMENTS(params), params, nullptr, nullptr};

    return read_rows(store, &call, reader);
}

enum apm_err store_next_proof(struct store *store, uint64_t number,
                              const struct store_reader *reader)
{
    const struct db_param params[] = {db_u64(number)};
    struct db_call call = {STORE_NEXT_PROOF, N_ELEMENTS(params), params, nullptr, nullptr};

    return read_rows(store, &call, reader);
}

static void on_acknowledged(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct op *op = context;
    struct store_reader reader = op->reader;

    op->is_active = false;
    if (err == APM_OK && db_rows_changed(rows) == 0)
        err = APM_ERR_NOT_FOUND;
    reader.done(reader.context, err);
}

enum apm_err store_acknowledge(struct store *store, const struct store_ack *ack, store_done *done,
                               void *context)
{
    struct op *op = nullptr;
    enum apm_err err = take_op(store, &op);

    if (err != APM_OK)
        return err;
    op->reader = (struct store_reader){.context = context, .done = done};
    const struct db_param params[] = {db_u64(db_fence_epoch(store->db)), db_hash(&ack->id),
                                      db_u64(ack->at_ms), db_text(ack->reason)};
    db_run(store->db,
           &(struct db_call){STORE_ACKNOWLEDGE, N_ELEMENTS(params), params, on_acknowledged, op});
    store_count(store);
    db_flush(store->db);
    return APM_OK;
}

static void on_epochs(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;

    store->is_reading_epochs = false;
    for (uint32_t i = 0; err == APM_OK && i < db_rows_n(rows); i++)
        store->events.epoch(store->events.context, ledger_view_epoch_of(rows, i));
}

void store_read_epochs(struct store *store, uint64_t after)
{
    if (store->is_reading_epochs || !store_is_up(store))
        return;
    store->is_reading_epochs = true;
    db_send(store->db, ledger_view_epochs(after), on_epochs, store);
    db_flush(store->db);
}
