/* The statements that change rows. */
#include "tests/whole/database/sql.h"

#define UNIQUE_VIOLATION "23505"

typedef bool row_test(const struct sql_call *call, const struct span *row);

static const uint32_t widths[T_END] = {[T_CHAIN] = 1,     [T_SAFETY] = 3,  [T_BLOCK] = 10,
                                       [T_COMMITTED] = 8, [T_SEGMENT] = 6, [T_BUNDLE] = 3,
                                       [T_EPOCH] = 2,     [T_STATE] = 5,   [T_BASE] = 6,
                                       [T_PIECE] = 3,     [T_ANCHOR] = 2,  [T_FLOOR] = 2};

static const struct tuple *find(const struct sql_call *call, const struct span *key)
{
    return tables_find(call->tables, call->statement->table, key);
}

static uint64_t delete_where(struct sql_call *call, enum sql_table table, row_test *is_meant)
{
    const struct tuples *rows = &call->tables->of[table];
    const uint32_t before = rows->n;

    for (uint32_t i = rows->n; i-- > 0;)
        if (is_meant == nullptr || is_meant(call, rows->list[i]->at))
            tables_delete(call->tables, table, rows->list[i]);
    return before - rows->n;
}

/* ---- one row, from $2 on ---- */

static void upsert(struct sql_call *call)
{
    struct tuple row = {.n = widths[call->statement->table]};

    memcpy(row.at, &call->p[2], row.n * sizeof(*row.at));
    sql_put(call, &row);
}

static void insert_if_new(struct sql_call *call)
{
    if (find(call, &call->p[2]) == nullptr)
        upsert(call);
}

static void take_fence(struct sql_call *call)
{
    const enum sql_table table = sql_fence_of(call);
    uint64_t birth = 0;

    for (size_t i = 0; i < call->p[2].size; i++)
        birth = 10 * birth + (uint64_t)(call->p[2].data[i] - '0');
    const struct span epoch = cell_of(max_u64(tables_last(call->tables, table), birth) + 1);

    tables_store(call->tables, table, TUPLE(epoch, sql_join(call, table, nullptr)[1]));
    sql_emit(call, TUPLE(epoch));
}

static void put_two(struct sql_call *call)
{
    sql_put(call, TUPLE(call->p[1], call->p[2]));
}

static void set_safety(struct sql_call *call)
{
    const struct span *old = find(call, nullptr)->at;

    if (cell_number(old[0]) < sql_number(call, 2) || !span_eq(old[1], call->p[3]))
        upsert(call);
}

static bool is_cut_epoch(const struct sql_call *call, const struct span *row)
{
    return cell_number(row[0]) > sql_number(call, 4) && cell_number(row[0]) < sql_number(call, 2);
}

static void put_epoch(struct sql_call *call)
{
    (void)delete_where(call, T_EPOCH, is_cut_epoch);
    insert_if_new(call);
}

/* ---- many rows, from an array for each column ---- */

static bool next_row(const struct sql_call *call, size_t cursors[CELLS_MAX], struct tuple *ret_row)
{
    *ret_row = (struct tuple){.n = widths[call->statement->table]};
    for (uint32_t i = 0; i < ret_row->n; i++)
        if (!cell_next(call->p[2 + i], &cursors[i], &ret_row->at[i]))
            return false;
    return true;
}

/* Returns how many of the rows had a key that was there already. */
static uint32_t insert_rows(struct sql_call *call)
{
    size_t cursors[CELLS_MAX] = {0};
    uint32_t n_conflicts = 0;
    struct tuple row;

    while (next_row(call, cursors, &row)) {
        const struct tuple *old = find(call, row.at);
        if (old == nullptr)
            sql_put(call, &row);
        else if (call->statement->table == T_COMMITTED &&
                 span_eq(old->at[C_BLOCK], row.at[C_BLOCK]))
            sql_put(call, old);
        n_conflicts += old != nullptr;
    }
    return n_conflicts;
}

static void insert_new_rows(struct sql_call *call)
{
    (void)insert_rows(call);
}

static void insert_all_rows(struct sql_call *call)
{
    if (insert_rows(call) > 0)
        call->result.error = UNIQUE_VIOLATION;
}

static bool has_lost(const struct sql_call *call, const struct span *b)
{
    const uint64_t height = cell_number(b[B_HEIGHT]);

    if (height < sql_number(call, 2) || height > sql_number(call, 3))
        return false;
    const struct tuple *winner = tables_find(call->tables, T_COMMITTED, &b[B_HEIGHT]);
    return winner == nullptr || !span_eq(winner->at[C_BLOCK], b[B_ID]);
}

static void drop_losers(struct sql_call *call)
{
    call->result.n_changed = delete_where(call, T_BLOCK, has_lost);
}

/* ---- saved states ---- */

static bool is_old_state(const struct sql_call *call, const struct span *s)
{
    return cell_number(s[S_HEIGHT]) < sql_number(call, 7) &&
           cell_number(s[S_HEIGHT]) < sql_number(call, 2);
}

static void put_state(struct sql_call *call)
{
    (void)delete_where(call, T_STATE, is_old_state);
    upsert(call);
}

static void put_base(struct sql_call *call)
{
    const struct tuples *pieces = &call->tables->of[T_PIECE];
    uint64_t n = 0;

    for (uint32_t i = 0; i < pieces->n; i++)
        n += span_eq(pieces->list[i]->at[0], call->p[4]);
    if (n == sql_number(call, 8))
        upsert(call);
}

static void sweep_pieces(struct sql_call *call)
{
    const struct tuple *base = tables_find(call->tables, T_BASE, nullptr);
    const struct tuples *pieces = &call->tables->of[T_PIECE];

    for (uint32_t i = pieces->n; i-- > 0 && call->result.n_changed < 4;) {
        if (base != nullptr && span_eq(base->at[S_STATE], pieces->list[i]->at[0]))
            continue;
        tables_delete(call->tables, T_PIECE, pieces->list[i]);
        call->result.n_changed++;
    }
}

static void clear_ledger(struct sql_call *call)
{
    static const enum sql_table all[] = {T_BLOCK,  T_COMMITTED, T_SEGMENT,
                                         T_BUNDLE, T_ANCHOR,    T_FLOOR};

    for (size_t i = 0; i < N_ELEMENTS(all); i++)
        (void)delete_where(call, all[i], nullptr);
}

static bool is_below(const struct sql_call *call, const struct span *row)
{
    static const uint32_t height_column[T_END] = {[T_BLOCK] = B_HEIGHT, [T_BUNDLE] = 1};

    return cell_number(row[height_column[call->statement->table]]) <= sql_number(call, 1);
}

static void drop_below(struct sql_call *call)
{
    call->result.n_changed = delete_where(call, call->statement->table, is_below);
}

/* ---- pruning ---- */

static void raise_floor(struct sql_call *call)
{
    const struct tuple *block = tables_find(call->tables, T_COMMITTED, &call->p[2]);

    if (block == nullptr || !span_eq(block->at[C_BLOCK], call->p[4]) ||
        !span_eq(block->at[C_STATE_ROOT], call->p[5]) ||
        !sql_is_on_chain(call->tables, tables_find(call->tables, T_BASE, nullptr)) ||
        sql_number(call, 2) > tables_last(call->tables, T_BASE))
        return;
    if (tables_find(call->tables, T_ANCHOR, &call->p[2]) == nullptr)
        tables_store(call->tables, T_ANCHOR, TUPLE(call->p[2], call->p[3]));
    if (tables_last(call->tables, T_FLOOR) < sql_number(call, 2))
        upsert(call);
}

static bool is_in_batch(const struct sql_call *call, const struct span *height)
{
    return cell_number(*height) > sql_number(call, 2) &&
           cell_number(*height) <= sql_number(call, 3);
}

static bool is_block_in_batch(const struct sql_call *call, const struct span *b)
{
    return is_in_batch(call, &b[B_HEIGHT]);
}

static bool is_spare_segment(const struct sql_call *call, const struct span *g)
{
    size_t name_cursor = 0, seq_cursor = 0;
    struct span name, next_seq;

    while (cell_next(call->p[5], &name_cursor, &name) &&
           cell_next(call->p[6], &seq_cursor, &next_seq))
        if (span_eq(name, g[G_SPACE]))
            return is_in_batch(call, &g[G_HEIGHT]) &&
                   cell_number(g[G_FIRST]) + cell_number(g[G_N_RECORDS]) < cell_number(next_seq);
    return false;
}

static void delete_blocks(struct sql_call *call)
{
    struct span id;

    if (sql_number(call, 3) >= tables_last(call->tables, T_FLOOR))
        return;
    for (size_t cursor = 0; cell_next(call->p[4], &cursor, &id);) {
        const struct tuple *place = tables_find(call->tables, T_BUNDLE, &id);
        if (place != nullptr && cell_number(place->at[1]) <= sql_number(call, 3))
            tables_delete(call->tables, T_BUNDLE, place);
    }
    (void)delete_where(call, T_BLOCK, is_block_in_batch);
    (void)delete_where(call, T_SEGMENT, is_spare_segment);
    (void)delete_where(call, T_ANCHOR, is_in_batch);
    call->result.n_changed = delete_where(call, T_COMMITTED, is_in_batch);
}

/* ---- refilling ---- */

static void lower_floor(struct sql_call *call)
{
    if (find(call, nullptr) != nullptr && tables_last(call->tables, T_FLOOR) == sql_number(call, 3))
        put_two(call);
}

static bool is_block_below(const struct sql_call *call, const struct span *b)
{
    return cell_number(b[B_HEIGHT]) <= sql_number(call, 1);
}

static bool is_anchor_below(const struct sql_call *call, const struct span *height)
{
    return cell_number(*height) < sql_number(call, 1);
}

static bool is_segment_below(const struct sql_call *call, const struct span *g)
{
    struct span name;

    for (size_t cursor = 0; cell_next(call->p[2], &cursor, &name);)
        if (span_eq(name, g[G_SPACE]))
            return cell_number(g[G_HEIGHT]) <= sql_number(call, 1);
    return false;
}

static void clear_below(struct sql_call *call)
{
    struct span id;

    for (size_t cursor = 0; cell_next(call->p[3], &cursor, &id);) {
        const struct tuple *place = tables_find(call->tables, T_BUNDLE, &id);
        if (place != nullptr)
            tables_delete(call->tables, T_BUNDLE, place);
    }
    (void)delete_where(call, T_BLOCK, is_block_below);
    (void)delete_where(call, T_SEGMENT, is_segment_below);
    (void)delete_where(call, T_ANCHOR, is_anchor_below);
    drop_below(call);
}

/* ---- the reserve, as one row with the number of its pages ---- */

static void grow_reserve(struct sql_call *call)
{
    if (sql_number(call, 1) > 0)
        sql_put(call, TUPLE(cell_of(tables_last(call->tables, T_RESERVE) + sql_number(call, 1))));
    call->result.n_changed = sql_number(call, 1);
}

static void release_reserve(struct sql_call *call)
{
    (void)delete_where(call, T_RESERVE, nullptr);
}

/* ---- the index of names ---- */

static void put_names(struct sql_call *call)
{
    struct span postings;

    for (size_t cursor = 0, bucket = 0; cell_next(call->p[5], &cursor, &postings); bucket++)
        sql_put(call, TUPLE(call->p[2], cell_of(bucket), call->p[3], call->p[4], postings));
}

static bool is_pruned_run(const struct sql_call *call, const struct span *run)
{
    return cell_number(run[I_HEIGHT]) <= tables_last(call->tables, T_FLOOR);
}

static void sweep_names(struct sql_call *call)
{
    call->result.n_changed = delete_where(call, T_NAMES, is_pruned_run);
}

const struct sql_statement sql_writes[] = {
    {"^UPDATE fence SET epoch = ", take_fence, T_FENCE, 0},
    {"^UPDATE fence SET journal", put_two, T_FENCE, SQL_FENCED},
    {"^UPDATE safety", set_safety, T_SAFETY, SQL_FENCED},
    {"^INSERT INTO chain", insert_if_new, T_CHAIN, SQL_FENCED},
    {"n_bytes) SELECT unnest(", insert_new_rows, T_BLOCK, SQL_FENCED},
    {"^INSERT INTO block (", insert_if_new, T_BLOCK, SQL_FENCED},
    {"INSERT INTO epoch_proof", put_epoch, T_EPOCH, SQL_FENCED},
    {"^INSERT INTO committed (", insert_new_rows, T_COMMITTED, SQL_FENCED},
    {"^INSERT INTO segment (", insert_new_rows, T_SEGMENT, SQL_FENCED},
    {"ON CONFLICT (bundle) DO NOTHING", insert_new_rows, T_BUNDLE, SQL_FENCED},
    {"^INSERT INTO bundle_index (", insert_all_rows, T_BUNDLE, SQL_FENCED},
    {"^INSERT INTO ledger_anchor (height, anchor) SELECT", insert_new_rows, T_ANCHOR, SQL_FENCED},
    {"^DELETE FROM block b WHERE", drop_losers, T_BLOCK, SQL_FENCED},
    {"INSERT INTO state (", put_state, T_STATE, SQL_FENCED},
    {"^INSERT INTO state_piece", upsert, T_PIECE, SQL_FENCED},
    {"^INSERT INTO state_base", put_base, T_BASE, SQL_FENCED},
    {"^DELETE FROM state_piece WHERE", sweep_pieces, T_PIECE, SQL_FENCED},
    {"^TRUNCATE block", clear_ledger, T_BLOCK, 0},
    {"^DELETE FROM block WHERE height <=", drop_below, T_BLOCK, 0},
    {"^DELETE FROM committed WHERE height <=", drop_below, T_COMMITTED, 0},
    {"^DELETE FROM segment WHERE height <=", drop_below, T_SEGMENT, 0},
    {"^DELETE FROM bundle_index WHERE height <=", drop_below, T_BUNDLE, 0},
    {"^DELETE FROM ledger_anchor WHERE height <=", drop_below, T_ANCHOR, 0},
    {"^INSERT INTO ledger_floor", put_two, T_FLOOR, 0},
    {"^WITH copy AS (INSERT INTO ledger_anchor", raise_floor, T_FLOOR, SQL_FENCED},
    {"^WITH places AS (DELETE", delete_blocks, T_COMMITTED, SQL_FENCED},
    {"^UPDATE ledger_floor SET height", lower_floor, T_FLOOR, 0},
    {"^WITH bodies AS (DELETE", clear_below, T_COMMITTED, 0},
    {"^INSERT INTO disk_reserve", grow_reserve, T_RESERVE, 0},
    {"^TRUNCATE disk_reserve", release_reserve, T_RESERVE, 0},
    {"^INSERT INTO name_index", put_names, T_NAMES, SQL_FENCED},
    {"^DELETE FROM name_index", sweep_names, T_NAMES, 0},
    {0},
};
