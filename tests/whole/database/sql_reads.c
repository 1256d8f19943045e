/* The statements that only read. */
#include "tests/whole/database/sql.h"

static const struct tuples *rows_of(const struct sql_call *call)
{
    return &call->tables->of[call->statement->table];
}

/* ---- single rows ---- */

static void get_only_row(struct sql_call *call)
{
    if (rows_of(call)->n > 0)
        sql_emit(call, rows_of(call)->list[0]);
}

static void get_last_number(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of(tables_last(call->tables, call->statement->table))));
}

static void get_fence(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of(tables_last(call->tables, sql_fence_of(call)))));
}

static void get_mark(struct sql_call *call)
{
    const uint64_t height =
        max_u64(tables_last(call->tables, T_COMMITTED), tables_last(call->tables, T_FLOOR));

    sql_emit(call, TUPLE(height != 0 ? cell_of(height) : NULL_CELL));
}

static void wait_out(struct sql_call *call)
{
    const struct span journal = sql_join(call, T_FENCE, nullptr)[1];

    if (journal.data == nullptr)
        return;
    call->result.sleep_ms = span_eq(journal, call->p[1]) ? 0 : sql_number(call, 2);
    sql_emit(call, TUPLE(span_of("", 0)));
}

static void get_floor(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of(tables_last(call->tables, T_FLOOR)),
                         sql_join(call, T_FLOOR, nullptr)[1]));
}

static void has_floor_view(struct sql_call *call)
{
    sql_emit(call, TUPLE(span_of("\0\0\0\1", 4)));
}

static void get_file_bytes(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of((uint64_t)rows_of(call)->n * 8 * KIB)));
}

static void get_reserve_bytes(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of(tables_last(call->tables, T_RESERVE) * 8 * KIB)));
}

static void find_bundle(struct sql_call *call)
{
    const struct span *place = sql_join(call, T_BUNDLE, &call->p[1]);

    if (place != sql_nulls.at)
        sql_emit(call, TUPLE(place[1], place[2]));
}

static void get_committed(struct sql_call *call)
{
    const struct span *c = sql_join(call, T_COMMITTED, &call->p[1]);

    if (c != sql_nulls.at)
        sql_emit(call, TUPLE(c[C_BLOCK], c[C_STATE_ROOT], c[C_PROOF]));
}

/* ---- blocks ---- */

static struct tuple block_row(const struct span *b, const struct span *c)
{
    return *TUPLE(b[B_ID], b[B_EPOCH], b[B_TERM], b[B_SEQ], b[B_HEIGHT], b[B_PARENT], b[B_PROPOSAL],
                  b[B_N_BUNDLES], b[B_BUNDLES], c[C_PROOF], c[C_OUTCOMES], c[C_STATE_ROOT],
                  c[C_AUTHORITY_ROOT], c[C_LEDGER_ROOT], c[C_TIME]);
}

static void emit_range(struct sql_call *call, bool is_outline)
{
    const uint64_t first = sql_number(call, 1), end = sql_number(call, 2);
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n; i++) {
        const struct span *c = rows_of(call)->list[i]->at;
        const uint64_t height = cell_number(c[C_HEIGHT]);
        const struct span *b =
            height >= first && height < end ? sql_join(call, T_BLOCK, &c[C_BLOCK]) : sql_nulls.at;
        if (b == sql_nulls.at)
            continue;
        struct tuple row = block_row(b, c);
        bytes += is_outline ? b[B_PROPOSAL].size : cell_number(b[B_N_BYTES]) + c[C_OUTCOMES].size;
        if (is_outline) {
            row.at[B_N_BUNDLES] = cell_of(0);
            row.at[B_BUNDLES].size = row.at[B_BUNDLES + 2].size = 0; /* and the outcomes */
        }
        if (bytes <= sql_number(call, 3) || (height == first && !is_outline))
            sql_emit(call, &row);
    }
}

static void get_range(struct sql_call *call)
{
    emit_range(call, false);
}

static void get_outline(struct sql_call *call)
{
    emit_range(call, true);
}

/* As anti-entropy reads them for a peer. */
static void get_served_range(struct sql_call *call)
{
    uint64_t bytes = 0;

    if (sql_number(call, 1) <= tables_last(call->tables, T_FLOOR))
        return;
    for (uint32_t i = tables_place(call->tables, T_COMMITTED, &call->p[1]);
         i < rows_of(call)->n && call->result.n_rows < sql_number(call, 2); i++) {
        const struct span *c = rows_of(call)->list[i]->at,
                          *b = sql_join(call, T_BLOCK, &c[C_BLOCK]);
        bytes += cell_number(b[B_N_BYTES]);
        if (b != sql_nulls.at && (bytes <= sql_number(call, 3) || call->result.n_rows == 0))
            sql_emit(call,
                     TUPLE(c[C_HEIGHT], b[B_PROPOSAL], b[B_N_BUNDLES], b[B_BUNDLES], c[C_PROOF]));
    }
}

static void get_block(struct sql_call *call)
{
    const struct span *b = sql_join(call, T_BLOCK, &call->p[1]);

    if (b == sql_nulls.at)
        return;
    const struct span *c = sql_join(call, T_COMMITTED, &b[B_HEIGHT]);
    const struct tuple row = block_row(b, span_eq(c[C_BLOCK], b[B_ID]) ? c : sql_nulls.at);
    sql_emit(call, &row);
}

static int by_rank(const void *left, const void *right)
{
    const struct tuple *a = left, *b = right;
    const int order = cells_cmp(&a->at[B_EPOCH], &b->at[B_EPOCH], 3);

    return order != 0 ? order : cells_cmp(&a->at[B_ID], &b->at[B_ID], 1);
}

static void get_uncommitted(struct sql_call *call)
{
    const struct tuple *after = TUPLE(call->p[5], call->p[2], call->p[3], call->p[4]);
    struct sql_result *result = &call->result;

    for (uint32_t i = 0; i < rows_of(call)->n; i++) {
        struct tuple row = *rows_of(call)->list[i];
        row.n = B_N_BYTES;
        if (cell_number(row.at[B_HEIGHT]) > sql_number(call, 1) && by_rank(&row, after) > 0)
            sql_emit(call, &row);
    }
    if (result->n_rows > 0)
        qsort(result->rows, result->n_rows, sizeof(*result->rows), by_rank);
    if (result->n_rows > 4)
        result->n_changed = result->n_rows = 4;
}

static void scan_blocks(struct sql_call *call)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n && call->result.n_rows < 512 && bytes < 4 * MIB;
         i++) {
        const struct span *c = rows_of(call)->list[i]->at,
                          *b = sql_join(call, T_BLOCK, &c[C_BLOCK]);
        if (cell_number(c[C_HEIGHT]) <= sql_number(call, 1))
            continue;
        sql_emit(call, TUPLE(c[C_HEIGHT], c[C_BLOCK], b[B_PROPOSAL], b[B_N_BUNDLES], b[B_BUNDLES],
                             c[C_PROOF], c[C_OUTCOMES], c[C_STATE_ROOT], c[C_AUTHORITY_ROOT],
                             c[C_LEDGER_ROOT], b[B_HEIGHT], b[B_PARENT], b[B_EPOCH], b[B_TERM],
                             b[B_SEQ], b[B_N_BYTES], c[C_TIME]));
        bytes += b != sql_nulls.at ? cell_number(b[B_N_BYTES]) : 4 * MIB;
    }
}

/* ---- records and epochs ---- */

/* The namespace's last segment whose `column` is at most $2. */
static const struct span *last_segment(const struct sql_call *call, struct span space,
                                       uint32_t column)
{
    for (uint32_t i = rows_of(call)->n; i-- > 0;) {
        const struct span *g = rows_of(call)->list[i]->at;
        if (cell_number(g[column]) <= sql_number(call, 2) && span_eq(g[G_SPACE], space))
            return g;
    }
    return sql_nulls.at;
}

static void find_record(struct sql_call *call)
{
    const struct span *g = last_segment(call, call->p[1], G_FIRST);
    const uint64_t index = sql_number(call, 2) - cell_number(g[G_FIRST]);

    if (index < cell_number(g[G_N_RECORDS]))
        sql_emit(call, TUPLE(g[G_HEIGHT], cell_of(index)));
}

static void get_heads(struct sql_call *call)
{
    const struct span *c = sql_join(call, T_COMMITTED, &call->p[2]);
    struct span space;

    for (size_t cursor = 0; cell_next(call->p[1], &cursor, &space);) {
        const struct span *g = last_segment(call, space, G_HEIGHT);
        sql_emit(call, TUPLE(cell_of(cell_number(g[G_FIRST]) + cell_number(g[G_N_RECORDS])),
                             g[G_CHAIN], g[G_TREE_ROOT], c[C_AUTHORITY_ROOT], c[C_LEDGER_ROOT]));
    }
}

static void get_epochs(struct sql_call *call)
{
    for (uint32_t i = 0; i < rows_of(call)->n && call->result.n_rows < 64; i++)
        if (cell_number(rows_of(call)->list[i]->at[0]) >= sql_number(call, 1))
            sql_emit(call, rows_of(call)->list[i]);
}

static void get_next_epoch(struct sql_call *call)
{
    for (uint32_t i = 0; i < rows_of(call)->n && call->result.n_rows == 0; i++)
        if (cell_number(rows_of(call)->list[i]->at[0]) > sql_number(call, 1))
            sql_emit(call, TUPLE(rows_of(call)->list[i]->at[1]));
}

/* ---- the index of names ---- */

static bool has_number_in(struct span array, uint64_t low, uint64_t high)
{
    struct span element;

    for (size_t cursor = 0; cell_next(array, &cursor, &element);)
        if (cell_number(element) >= low && cell_number(element) <= high)
            return true;
    return false;
}

static void get_names(struct sql_call *call)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n && call->result.n_rows < 512 && bytes < 512 * KIB;
         i++) {
        const struct span *run = rows_of(call)->list[i]->at;
        const uint64_t bucket = cell_number(run[I_BUCKET]);
        if (cell_number(run[I_HEIGHT]) < sql_number(call, 1) ||
            !has_number_in(call->p[2], bucket, bucket) ||
            !span_eq(sql_join(call, T_COMMITTED, &run[I_HEIGHT])[C_BLOCK], run[I_BLOCK]))
            continue;
        sql_emit(call, TUPLE(run[I_FIRST], run[I_HEIGHT], run[I_POSTINGS]));
        bytes += run[I_POSTINGS].size;
    }
}

/* A height of $2 picks the namespace's last segment up to it. */
static bool is_picked(const struct sql_call *call, uint32_t place)
{
    const struct tuples *rows = rows_of(call);
    const struct span *g = rows->list[place]->at;
    uint64_t end = UINT64_MAX;

    if (!span_eq(g[G_SPACE], call->p[1]))
        return false;
    while (++place < rows->n && end == UINT64_MAX)
        if (span_eq(rows->list[place]->at[G_SPACE], call->p[1]))
            end = cell_number(rows->list[place]->at[G_HEIGHT]) - 1;
    return has_number_in(call->p[2], cell_number(g[G_HEIGHT]), end);
}

static void get_picked(struct sql_call *call)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n; i++) {
        if (!is_picked(call, i))
            continue;
        const struct span *g = rows_of(call)->list[i]->at;
        const struct span *c = sql_join(call, T_COMMITTED, &g[G_HEIGHT]);
        const struct span *b =
            c != sql_nulls.at ? sql_join(call, T_BLOCK, &c[C_BLOCK]) : sql_nulls.at;
        struct tuple row = block_row(b, b != sql_nulls.at ? c : sql_nulls.at);
        row.at[row.n++] = g[G_FIRST];
        bytes += b != sql_nulls.at ? cell_number(b[B_N_BYTES]) + c[C_OUTCOMES].size : 0;
        if (bytes <= sql_number(call, 3) || call->result.n_rows == 0)
            sql_emit(call, &row);
    }
}

/* ---- saved states ---- */

static void get_states(struct sql_call *call)
{
    for (uint32_t i = rows_of(call)->n; i-- > 0 && call->result.n_rows < 8;) {
        const struct tuple *s = rows_of(call)->list[i];
        if (sql_is_on_chain(call->tables, s))
            sql_emit(call, TUPLE(s->at[S_HEIGHT], s->at[S_MANIFEST], s->at[S_CERTIFICATE],
                                 s->n > S_DEBTS ? s->at[S_DEBTS] : span_of("", 0)));
    }
}

static void get_base_height(struct sql_call *call)
{
    if (sql_is_on_chain(call->tables, tables_find(call->tables, T_BASE, nullptr)))
        get_last_number(call);
}

static void get_piece(struct sql_call *call)
{
    const struct span *piece = sql_join(call, T_PIECE, &call->p[1]);

    if (piece != sql_nulls.at)
        sql_emit(call, TUPLE(piece[2]));
}

/* ---- pruning ---- */

static void get_anchor(struct sql_call *call)
{
    for (uint32_t i = rows_of(call)->n; i-- > 0 && call->result.n_rows == 0;) {
        const struct span *anchor = rows_of(call)->list[i]->at;
        if (cell_number(anchor[0]) > sql_number(call, 1) &&
            cell_number(anchor[0]) <= sql_number(call, 2))
            sql_emit(call, TUPLE(anchor[1]));
    }
}

static bool is_old(const struct sql_call *call, const struct span *height)
{
    const struct span *c = sql_join(call, T_COMMITTED, height);

    return c != sql_nulls.at && cell_number(c[C_TIME]) <= sql_number(call, 2);
}

static void count_old(struct sql_call *call)
{
    sql_emit(call, TUPLE(cell_of(is_old(call, &call->p[1]))));
}

static void bracket_age(struct sql_call *call)
{
    uint64_t low = sql_number(call, 1);
    uint64_t high =
        call->tables->of[T_COMMITTED].n > 0 ? tables_last(call->tables, T_COMMITTED) : low;

    for (uint32_t i = rows_of(call)->n; i-- > 0;) {
        const struct span *height = rows_of(call)->list[i]->at;
        if (cell_number(*height) <= low)
            break;
        if (is_old(call, height))
            low = cell_number(*height);
        else
            high = cell_number(*height) - 1;
    }
    sql_emit(call, TUPLE(cell_of(low), cell_of(high)));
}

static uint64_t bytes_of_block(const struct span *b, const struct span *c)
{
    const uint64_t by_bytes = cell_number(b[B_N_BYTES]) / 12, by_events = 8 * c[C_OUTCOMES].size;

    return 810 + b[B_PROPOSAL].size + b[B_BUNDLES].size + 170 * cell_number(b[B_N_BUNDLES]) +
           (by_bytes < by_events ? by_bytes : by_events) + c[C_PROOF].size + c[C_OUTCOMES].size;
}

static void sum_bytes(struct sql_call *call)
{
    struct span last = NULL_CELL;
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n && bytes < sql_number(call, 3); i++) {
        const struct span *c = rows_of(call)->list[i]->at;
        if (cell_number(c[C_HEIGHT]) <= sql_number(call, 1) ||
            cell_number(c[C_HEIGHT]) > sql_number(call, 2))
            continue;
        last = c[C_HEIGHT];
        bytes += bytes_of_block(sql_join(call, T_BLOCK, &c[C_BLOCK]), c);
    }
    sql_emit(call, TUPLE(last, bytes > 0 ? cell_of(bytes) : NULL_CELL));
}

static void get_blocks_to_delete(struct sql_call *call)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < rows_of(call)->n && call->result.n_rows < 512 && bytes < 2 * MIB;
         i++) {
        const struct span *c = rows_of(call)->list[i]->at,
                          *b = sql_join(call, T_BLOCK, &c[C_BLOCK]);
        if (cell_number(c[C_HEIGHT]) <= sql_number(call, 1) ||
            cell_number(c[C_HEIGHT]) >= sql_number(call, 2))
            continue;
        sql_emit(call, TUPLE(c[C_HEIGHT], cell_of(bytes_of_block(b, c)), b[B_PROPOSAL]));
        bytes += bytes_of_block(b, c);
    }
}

const struct sql_statement sql_reads[] = {
    {"^SELECT epoch FROM fence WHERE service = $1", get_fence, T_FENCE, 0},
    {"^SELECT epoch FROM fence WHERE service = '", get_last_number, T_FENCE, SQL_FENCED},
    {"^SELECT greatest((SELECT max(height) FROM committed)", get_mark, T_COMMITTED, SQL_RARE},
    {"^SELECT pg_sleep(", wait_out, T_FENCE, 0},
    {"^SELECT chain FROM chain", get_only_row, T_CHAIN, 0},
    {"^SELECT counter, instance, record", get_only_row, T_SAFETY, 0},
    {"^SELECT height, anchor FROM floor_v1", get_floor, T_FLOOR, 0},
    {"^SELECT coalesce(max(height), 0) FROM committed", get_last_number, T_COMMITTED, 0},
    {"to_regclass('floor_v1')", has_floor_view, T_FLOOR, 0},
    {"WHERE height = block_height OR", get_last_number, T_COMMITTED, 0},
    {"^SELECT pg_relation_size('disk_reserve')", get_reserve_bytes, T_RESERVE, SQL_FILES},
    {"pg_database_size", get_file_bytes, T_BLOCK, SQL_FILES},
    {"pg_total_relation_size", get_file_bytes, T_BLOCK, SQL_FILES},
    {"^SELECT height, position FROM bundle_index", find_bundle, T_BUNDLE, 0},
    {"^SELECT block, state_root, proof", get_committed, T_COMMITTED, 0},
    {"sum(b.n_bytes + octet_length(c.outcomes))", get_range, T_COMMITTED, 0},
    {"sum(octet_length(b.proposal))", get_outline, T_COMMITTED, 0},
    {"^SELECT height, proposal, n_bundles, bundles, proof", get_served_range, T_COMMITTED,
     SQL_RARE},
    {"WHERE b.id = $1", get_block, T_BLOCK, 0},
    {"ORDER BY b.epoch, b.term", get_uncommitted, T_BLOCK, 0},
    {"AS counted WHERE before IS NULL", scan_blocks, T_COMMITTED, 0},
    {"^SELECT height, $2::bigint - first_seq", find_record, T_SEGMENT, 0},
    {"WITH ORDINALITY AS names", get_heads, T_SEGMENT, 0},
    {"^SELECT epoch, proof FROM epoch_proof", get_epochs, T_EPOCH, 0},
    {"^SELECT proof FROM epoch_v1", get_next_epoch, T_EPOCH, 0},
    {"^SELECT first_height, height, postings", get_names, T_NAMES, 0},
    {"AS pick, LATERAL", get_picked, T_SEGMENT, 0},
    {"FROM state_v1", get_states, T_STATE, 0},
    {"debts FROM state_base_v1", get_states, T_BASE, 0},
    {"^SELECT height FROM state_base_v1", get_base_height, T_BASE, 0},
    {"FROM state_piece_v1", get_piece, T_PIECE, 0},
    {"^SELECT anchor FROM ledger_anchor WHERE height > ", get_anchor, T_ANCHOR, 0},
    {"^SELECT count(*) FROM committed WHERE height =", count_old, T_COMMITTED, 0},
    {"^SELECT low, coalesce(", bracket_age, T_ANCHOR, 0},
    {"^SELECT max(height), sum(bytes)", sum_bytes, T_COMMITTED, SQL_ESTIMATES},
    {"^SELECT height, bytes, proposal", get_blocks_to_delete, T_COMMITTED, SQL_ESTIMATES},
    {0},
};
