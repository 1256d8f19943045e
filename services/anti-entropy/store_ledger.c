/* Reads what consensus's views say of the ledger, for comparing it with a peer's. */
#include "services/anti-entropy/store_state.h"

#include "common/pure/base/must.h"

static void on_points(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = store_end_read(context);
    struct store_points points = {.n = 0};

    if (err != APM_OK) {
        slot.ledger.points(slot.ledger.context, err, NULL);
        return;
    }
    MUST(db_rows_n(rows) <= LEDGER_POINTS_MAX);
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        points.top = db_get_u64(rows, i, 0);
        points.high = db_get_u64(rows, i, 1);
        points.n_records = db_get_u64(rows, i, 2);
        points.chains[points.n++] = db_get_hash(rows, i, 3);
    }
    slot.ledger.points(slot.ledger.context, APM_OK, &points);
}

enum apm_err store_read_points(struct store *store, const struct wire_ledger_query *query,
                               const struct store_ledger_reader *reader)
{
    const struct db_param params[] = {db_text(query->space), db_u64(query->low),
                                      db_u64(query->high), db_u64(query->n_points)};
    const struct db_call call = {STORE_GET_LEDGER_POINTS, N_ELEMENTS(params), params, on_points,
                                 NULL};

    MUST(query->n_points <= LEDGER_POINTS_MAX);
    return store_start_read(store, &(struct read_slot){.ledger = *reader}, &call);
}

static void on_proven(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = store_end_read(context);
    struct store_proven proven = {.proof = {0}};

    if (err == APM_OK && db_rows_n(rows) > 0)
        proven = (struct store_proven){db_get_bytes(rows, 0, 0), db_get_bytes(rows, 0, 1)};
    slot.ledger.proven(slot.ledger.context, err, err == APM_OK ? &proven : NULL);
}

enum apm_err store_read_proven(struct store *store, uint64_t height,
                               const struct store_ledger_reader *reader)
{
    const struct db_param params[] = {db_u64(height)};
    const struct db_call call = {STORE_GET_PROVEN, N_ELEMENTS(params), params, on_proven, NULL};

    return store_start_read(store, &(struct read_slot){.ledger = *reader}, &call);
}

static void on_heads(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = store_end_read(context);
    struct merkle_frontier empty;
    struct store_heads heads = {.n = 0};

    if (err != APM_OK) {
        slot.ledger.heads(slot.ledger.context, err, NULL);
        return;
    }
    merkle_frontier_init(&empty);
    MUST(db_rows_n(rows) == slot.names->n);
    for (uint32_t i = 0; i < slot.names->n; i++) {
        struct ledger_position *head = &heads.at[heads.n];
        const struct ledger_head *name = &slot.names->heads[i];
        head->space = span_of(name->space, strlen(name->space));
        head->n_records = db_get_u64(rows, i, 0);
        head->chain = db_get_hash(rows, i, 1);
        head->tree_root =
            head->n_records > 0 ? db_get_hash(rows, i, 2) : merkle_frontier_root(&empty);
        heads.authority_root = db_get_hash(rows, i, 3);
        heads.ledger_root = db_get_hash(rows, i, 4);
        /* One that was made later has its first record from the beginning. */
        heads.n += name->made_at == 0 || head->n_records > 0;
    }
    slot.ledger.heads(slot.ledger.context, APM_OK, &heads);
}

enum apm_err store_read_heads(struct store *store, const struct ledger *names, uint64_t height,
                              const struct store_ledger_reader *reader)
{
    struct db_array array;

    db_array_init(&array, DB_OF_TEXT);
    for (uint32_t i = 0; i < names->n; i++)
        db_array_add(&array, span_of(names->heads[i].space, strlen(names->heads[i].space)));
    const struct db_param params[] = {db_array_param(&array), db_u64(height)};
    const struct db_call call = {STORE_GET_LEDGER_HEADS, N_ELEMENTS(params), params, on_heads,
                                 NULL};
    enum apm_err err =
        store_start_read(store, &(struct read_slot){.ledger = *reader, .names = names}, &call);
    db_array_release(&array);
    return err;
}

static void on_block_records(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = store_end_read(context);
    struct store_block_records records;

    if (err != APM_OK) {
        slot.ledger.records(slot.ledger.context, err, NULL);
        return;
    }
    records.first_seq = db_get_u64(rows, 0, 0);
    records.n_bundles = db_get_u64(rows, 0, 1);
    records.bundles = db_get_bytes(rows, 0, 2);
    records.outcomes = db_get_bytes(rows, 0, 3);
    slot.ledger.records(slot.ledger.context, APM_OK, &records);
}

enum apm_err store_read_block_records(struct store *store, struct span space, uint64_t height,
                                      const struct store_ledger_reader *reader)
{
    const struct db_param params[] = {db_text(space), db_u64(height)};
    const struct db_call call = {STORE_GET_BLOCK_RECORDS, N_ELEMENTS(params), params,
                                 on_block_records, NULL};

    return store_start_read(store, &(struct read_slot){.ledger = *reader}, &call);
}

static void on_bodies(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = store_end_read(context);
    struct store_bodies bodies;

    if (err != APM_OK) {
        slot.ledger.bodies(slot.ledger.context, err, NULL);
        return;
    }
    bodies.missing = db_get_u64(rows, 0, 0);
    bodies.block = db_get_hash(rows, 0, 1);
    bodies.proposal = db_get_bytes(rows, 0, 2);
    slot.ledger.bodies(slot.ledger.context, APM_OK, &bodies);
}

enum apm_err store_read_bodies(struct store *store, uint64_t height,
                               const struct store_ledger_reader *reader)
{
    const struct db_param params[] = {db_u64(height), db_u64(STORE_BODIES_LOOKED_AT)};
    const struct db_call call = {STORE_GET_BODIES, N_ELEMENTS(params), params, on_bodies, NULL};

    return store_start_read(store, &(struct read_slot){.ledger = *reader}, &call);
}
