/* Anti-entropy's statements about the merged state in its three layers, conflicts and forks. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "tests/whole/database/sql.h"

constexpr unsigned BUCKETS = 1024;
#define NO_BYTES TEXT_CELL("")

static struct span layer_cell(uint64_t layer)
{
    static const uint8_t cells[][8] = {{0}, {[7] = 1}, {[7] = 2}, {[7] = 3}};

    return span_of(cells[layer <= ANCHORED_LAYER ? layer : 0], sizeof(cells[0]));
}

static uint64_t layer_of(const struct tuple *row)
{
    return cell_number(row->at[E_LAYER]);
}

/* The next row of five arrays: key, entry, leaf, number and bucket. */
enum { IN_KEY, IN_ENTRY, IN_LEAF, IN_NUMBER, IN_BUCKET, IN_END };
static bool next_given(const struct sql_call *call, size_t cursors[IN_END],
                       struct span ret_row[IN_END])
{
    for (uint32_t i = 0; i < IN_END; i++)
        if (!cell_next(call->p[1 + i], &cursors[i], &ret_row[i]))
            return false;
    return true;
}

/* ---- reading entries ---- */

/* A read of two layers gives the lowest row of a key among them and the anchored layer. With a
 * mark, it passes over the live rows that have another bucket. */
static bool is_read(const struct tuple *row, uint64_t layer, uint64_t base, uint64_t mark)
{
    if (layer_of(row) <= LIVE_LAYER && mark != 0 && cell_number(row->at[E_BUCKET]) != mark)
        return false;
    return layer_of(row) == layer || layer_of(row) == base || layer_of(row) == ANCHORED_LAYER;
}

static uint32_t place_of(const struct sql_call *call, struct span key)
{
    return tables_place(call->tables, T_ENTRY, (struct span[]){key, layer_cell(0)});
}

const struct span *sql_entry(const struct sql_call *call, struct span key, uint64_t layer,
                             uint64_t base, uint64_t mark)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];

    for (uint32_t i = place_of(call, key); i < rows->n && span_eq(rows->list[i]->at[E_KEY], key);
         i++)
        if (is_read(rows->list[i], layer, base, mark))
            return rows->list[i]->at;
    return sql_nulls.at;
}

static bool is_seen(const struct tuples *rows, uint32_t at, uint64_t layer, uint64_t base,
                    uint64_t mark)
{
    const struct tuple *row = rows->list[at];

    while (at-- > 0 && span_eq(rows->list[at]->at[E_KEY], row->at[E_KEY]))
        if (is_read(rows->list[at], layer, base, mark))
            return false;
    return is_read(row, layer, base, mark);
}

#define ENTRY_ROW(e) TUPLE((e)[E_KEY], (e)[E_BYTES], (e)[E_LEAF], (e)[E_LAYER], (e)[E_BUCKET])

static void get_entries(struct sql_call *call)
{
    struct span key;

    for (size_t cursor = 0; cell_next(call->p[1], &cursor, &key);) {
        const struct span *e =
            sql_entry(call, key, sql_number(call, 2), sql_number(call, 3), sql_number(call, 4));
        if (e != sql_nulls.at)
            sql_emit(call, ENTRY_ROW(e));
    }
    sql_keep_distinct(call, UINT64_MAX);
}

/* Each row also gets the cell `index`, unless that is NULL. False: the page is full. */
static bool scan(struct sql_call *call, struct span low, struct span high, struct span index)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];

    for (uint32_t i = place_of(call, low);
         i < rows->n && cells_cmp(rows->list[i]->at, &high, 1) < 0; i++) {
        struct tuple *row = ENTRY_ROW(rows->list[i]->at);
        if (index.data != nullptr)
            row->at[row->n++] = index;
        if (is_seen(rows, i, sql_number(call, 3), sql_number(call, 4), sql_number(call, 5)) &&
            !sql_emit_on_page(call, row))
            return false;
    }
    return true;
}

static void scan_entries(struct sql_call *call)
{
    (void)scan(call, call->p[1], call->p[2], NULL_CELL);
}

static void scan_prefixes(struct sql_call *call)
{
    size_t cursors[2] = {0};
    struct span low, high;

    for (uint64_t i = 0;
         cell_next(call->p[1], &cursors[0], &low) && cell_next(call->p[2], &cursors[1], &high); i++)
        if (!scan(call, low, high, cell_of(i)))
            break;
}

static int by_bucket(const void *left, const void *right)
{
    const struct span *a = (*(const struct tuple *const *)left)->at,
                      *b = (*(const struct tuple *const *)right)->at;
    const int order = cells_cmp(&a[E_BUCKET], &b[E_BUCKET], 1);

    return order != 0 ? order : cells_cmp(a, b, 1);
}

/* What a layer shows of the buckets $1, by bucket and key. The caller frees the list. */
static struct tuples select_buckets(const struct sql_call *call, uint64_t layer)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];
    struct tuples found = {0, (const struct tuple **)mem_new(rows->n + 1, sizeof(*found.list))};
    bool is_wanted[BUCKETS] = {false};
    struct span bucket;

    for (size_t cursor = 0; cell_next(call->p[1], &cursor, &bucket);)
        is_wanted[cell_number(bucket) % BUCKETS] = true;
    for (uint32_t i = 0; i < rows->n && layer <= ANCHORED_LAYER; i++)
        if (is_wanted[cell_number(rows->list[i]->at[E_BUCKET]) % BUCKETS] &&
            is_seen(rows, i, layer, layer, 0))
            found.list[found.n++] = rows->list[i];
    qsort((void *)found.list, found.n, sizeof(*found.list), by_bucket);
    return found;
}

static void get_leaves(struct sql_call *call)
{
    const struct tuples found =
        select_buckets(call, sql_number(call, 2) < DRAFT_LAYER ? DRAFT_LAYER : sql_number(call, 2));

    EACH_ROW (row, found) {
        const struct span *e = (*row)->at;
        if (e[E_BYTES].size > 0)
            sql_emit(call, TUPLE(e[E_KEY], NO_BYTES, e[E_LEAF],
                                 cell_of(e[E_KEY].size + e[E_BYTES].size), e[E_BUCKET]));
    }
    free((void *)found.list);
}

static void get_buckets(struct sql_call *call)
{
    const struct tuples found = select_buckets(call, ANCHORED_LAYER);
    struct span first = NULL_CELL;

    (void)cell_next(call->p[1], &(size_t){0}, &first);
    EACH_ROW (row, found) {
        const struct span *e = (*row)->at;
        if ((cell_number(e[E_BUCKET]) > cell_number(first) || cells_cmp(e, &call->p[2], 1) > 0) &&
            !sql_emit_on_page(call, ENTRY_ROW(e)))
            break;
    }
    free((void *)found.list);
}

static void count_layer(struct sql_call *call)
{
    uint64_t n = 0;

    EACH_ROW (row, call->tables->of[T_ENTRY])
        n += layer_of(*row) == sql_number(call, 1);
    sql_emit(call, TUPLE(NO_BYTES, NO_BYTES, NO_BYTES, cell_of(n)));
}

/* ---- writing entries ---- */

static void put_entries(struct sql_call *call, uint64_t layer)
{
    size_t cursors[IN_END] = {0};
    struct span in[IN_END];

    while (next_given(call, cursors, in))
        sql_put(call,
                TUPLE(in[IN_KEY], layer_cell(layer), in[IN_BUCKET], in[IN_LEAF], in[IN_ENTRY]));
}

static void put_live(struct sql_call *call)
{
    put_entries(call, LIVE_LAYER);
}

static void put_draft(struct sql_call *call)
{
    put_entries(call, DRAFT_LAYER);
}

/* Above the key $1, in this layer, and without this mark. */
static bool is_next(const struct sql_call *call, const struct tuple *row, uint64_t layer,
                    struct span mark)
{
    return layer_of(row) == layer && cells_cmp(row->at, &call->p[1], 1) > 0 &&
           !span_eq(row->at[E_BUCKET], mark);
}

static void clear_page(struct sql_call *call)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];

    for (uint32_t i = rows->n; i-- > 0;)
        if (is_next(call, rows->list[i], sql_number(call, 3), call->p[4]) &&
            cells_cmp(rows->list[i]->at, &call->p[2], 1) <= 0)
            sql_delete(call, rows->list[i]);
}

static void blank_bucket(struct sql_call *call)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];

    for (uint32_t i = rows->n; i-- > 0;)
        if (span_eq(rows->list[i]->at[E_BUCKET], call->p[1]) &&
            is_seen(rows, i, DRAFT_LAYER, DRAFT_LAYER, 0))
            sql_put(call, TUPLE(rows->list[i]->at[E_KEY], layer_cell(DRAFT_LAYER), call->p[1],
                                NO_BYTES, NO_BYTES));
}

/* ---- adopting the draft ---- */

static void put_manifest(struct sql_call *call)
{
    sql_put(call, TUPLE(TEXT_CELL("manifest"), call->p[1], call->p[2]));
}

static void get_manifest(struct sql_call *call)
{
    const struct span *note = sql_join(call, T_NOTE, TUPLE(TEXT_CELL("manifest"))->at);

    if (note != sql_nulls.at)
        sql_emit(call, TUPLE(note[N_NAME], note[N_BYTES]));
}

static void get_next_keys(struct sql_call *call)
{
    size_t n = 0, size = 0;

    EACH_ROW (row, call->tables->of[T_ENTRY]) {
        if ((layer_of(*row) == ANCHORED_LAYER && call->p[1].size == 0) ||
            !is_next(call, *row, sql_number(call, 2), call->p[3]))
            continue;
        if (n++ == 512 || size >= 262144)
            break;
        size += (*row)->at[E_BYTES].size;
        sql_emit(call, TUPLE((*row)->at[E_KEY]));
    }
}

static void adopt_rows(struct sql_call *call)
{
    const struct tuples *rows = &call->tables->of[T_ENTRY];

    for (uint32_t i = rows->n; i-- > 0;) {
        const struct tuple *row = rows->list[i];
        if (layer_of(row) != DRAFT_LAYER || cells_cmp(row->at, &call->p[1], 1) <= 0 ||
            cells_cmp(row->at, &call->p[2], 1) > 0)
            continue;
        const struct tuple *moved =
            sql_set(call, T_ENTRY, row, E_LAYER, layer_cell(ANCHORED_LAYER));
        if (row->at[E_BYTES].size == 0)
            tables_delete(call->tables, T_ENTRY, moved);
        call->result.n_changed += row->at[E_BYTES].size > 0;
        tables_delete(call->tables, T_ENTRY, row);
    }
}

/* ---- conflicts ---- */

/* It is the highest given row of its branch, and no record continues that branch. */
static bool ends_branch(const struct sql_call *call, const struct span in[IN_END])
{
    size_t cursors[IN_END] = {0};
    struct span other[IN_END];

    while (next_given(call, cursors, other))
        if (span_eq(other[IN_BUCKET], in[IN_BUCKET]) &&
            cells_cmp(TUPLE(other[IN_LEAF], other[IN_NUMBER], other[IN_ENTRY])->at,
                      TUPLE(in[IN_LEAF], in[IN_NUMBER], in[IN_ENTRY])->at, 3) > 0)
            return false;
    EACH_ROW (record, call->tables->of[T_RECORD])
        if (span_eq((*record)->at[R_REPLACES], in[IN_BUCKET]))
            return false;
    return true;
}

static void put_conflicts(struct sql_call *call)
{
    size_t cursors[IN_END] = {0};
    struct span in[IN_END];

    while (next_given(call, cursors, in)) {
        const struct span *old = sql_join(call, T_CONFLICT, &in[IN_BUCKET]);
        if (!ends_branch(call, in) || cell_number(old[K_LOST]) > cell_number(in[IN_NUMBER]))
            continue;
        tables_store(call->tables, T_CONFLICT,
                     TUPLE(in[IN_BUCKET], old != sql_nulls.at ? old[K_OBJECT] : in[IN_KEY],
                           in[IN_NUMBER], in[IN_ENTRY]));
        /* By ascending branch, which is a signed number. */
        if (old == sql_nulls.at)
            sql_emit(call, TUPLE(in[IN_KEY], in[IN_ENTRY],
                                 cell_of(INT64_MAX - cell_number(in[IN_BUCKET]))));
    }
    sql_keep_highest(call, UINT64_MAX);
}

static void end_conflicts(struct sql_call *call)
{
    struct span branch;

    for (size_t cursor = 0; cell_next(call->p[1], &cursor, &branch);) {
        const struct tuple *row = tables_find(call->tables, T_CONFLICT, &branch);
        if (row == nullptr)
            continue;
        tables_delete(call->tables, T_CONFLICT, row);
        sql_emit(call, TUPLE(row->at[K_OBJECT], row->at[K_ENTRY]));
    }
}

static void sweep_conflicts(struct sql_call *call)
{
    const struct tuples *rows = &call->tables->of[T_CONFLICT];

    for (uint32_t i = rows->n; i-- > 0;)
        if (cell_number(rows->list[i]->at[K_LOST]) < sql_number(call, 1))
            sql_delete(call, rows->list[i]);
}

static void get_conflicted(struct sql_call *call)
{
    EACH_ROW (row, call->tables->of[T_CONFLICT]) {
        const struct span *object = &(*row)->at[K_OBJECT];
        if (sql_number(call, 3) == 0 && cells_cmp(object, &call->p[1], 1) >= 0 &&
            cells_cmp(object, &call->p[2], 1) < 0)
            sql_emit(call, TUPLE(*object));
    }
    sql_keep_distinct(call, sql_number(call, 4));
}

static void get_losers(struct sql_call *call)
{
    EACH_ROW (row, call->tables->of[T_CONFLICT]) {
        const struct span *k = (*row)->at;
        if (span_eq(k[K_OBJECT], call->p[1]) && cell_number(k[K_LOST]) >= sql_number(call, 2))
            sql_emit(call, TUPLE(NO_BYTES, k[K_ENTRY], k[K_LOST]));
    }
    sql_keep_highest(call, 100);
}

/* ---- forks ---- */

static void put_fork(struct sql_call *call)
{
    if (tables_find(call->tables, T_FORK, &call->p[1]) == nullptr)
        sql_put(call, TUPLE(call->p[1], call->p[2], call->p[3], call->p[4]));
}

static void get_forks(struct sql_call *call)
{
    EACH_ROW (row, call->tables->of[T_FORK]) {
        const struct span *fork = (*row)->at;
        sql_emit(call, TUPLE(fork[2], fork[3], fork[0], fork[1], fork[1]));
    }
    sql_keep_highest(call, sql_number(call, 1));
}

const struct sql_statement sql_merged[] = {
    {"^SELECT DISTINCT ON (key) key, entry", get_entries, T_ENTRY, 0},
    {"* FROM feed_state WHERE key >= $1", scan_entries, T_ENTRY, 0},
    {"AS p (low, high, i)", scan_prefixes, T_ENTRY, 0},
    {"^SELECT key, '', leaf", get_leaves, T_ENTRY, 0},
    {"WHERE layer = 3 AND bucket = ANY", get_buckets, T_ENTRY, SQL_RARE},
    {"count(*) FROM feed_state", count_layer, T_ENTRY, SQL_RARE},
    {"leaf, 1, bucket FROM unnest", put_live, T_ENTRY, 0},
    {"leaf, 2, bucket FROM unnest", put_draft, T_ENTRY, 0},
    {"^DELETE FROM feed_state WHERE key > $1", clear_page, T_ENTRY, 0},
    {"SELECT DISTINCT key, ''::bytea", blank_bucket, T_ENTRY, SQL_RARE},
    {"^INSERT INTO feed_note VALUES ('manifest'", put_manifest, T_NOTE, 0},
    {"^SELECT name, bytes FROM feed_note", get_manifest, T_NOTE, 0},
    {"(SELECT key, entry FROM feed_state", get_next_keys, T_ENTRY, 0},
    {"^WITH moved AS", adopt_rows, T_ENTRY, 0},
    {"^WITH put AS (INSERT INTO feed_conflict", put_conflicts, T_CONFLICT, 0},
    {"^DELETE FROM feed_conflict WHERE branch", end_conflicts, T_CONFLICT, SQL_TIES},
    {"DELETE FROM feed_conflict WHERE lost_ms", sweep_conflicts, T_CONFLICT, 0},
    {"^SELECT DISTINCT object FROM feed_conflict", get_conflicted, T_CONFLICT, SQL_RARE},
    {"^SELECT '', entry FROM feed_conflict", get_losers, T_CONFLICT, SQL_RARE | SQL_TIES},
    {"^INSERT INTO feed_fork", put_fork, T_FORK, SQL_RARE},
    {"^SELECT ours, theirs", get_forks, T_FORK, 0},
    {0},
};
