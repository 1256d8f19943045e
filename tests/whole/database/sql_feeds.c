/* Anti-entropy's statements about feeds: their records and heads, and the dropping of history. */
#include "tests/whole/database/sql.h"

#define LAST ((uint64_t)INT64_MAX)
constexpr unsigned RETIRED = 2;
#define NO_BYTES TEXT_CELL("")

static uint64_t number_in(const struct tuple *row, uint32_t column)
{
    return cell_number(row->at[column]);
}

static const struct tuple *head_at(const struct sql_call *call, struct span feed, struct span size)
{
    return tables_find(call->tables, T_HEAD, TUPLE(feed, size)->at);
}

/* Returns how many rows it has deleted. */
static uint32_t delete_range(struct sql_call *call, enum sql_table table, struct span feed,
                             uint64_t first, uint64_t last)
{
    const uint32_t n = tables_range(call->tables, table, feed, first, last).n;

    for (uint32_t i = n; i-- > 0;)
        tables_delete(call->tables, table,
                      tables_range(call->tables, table, feed, first, last).list[i]);
    return n;
}

static struct span dropped_arrival(const struct sql_call *call)
{
    return sql_join(call, T_NOTE, TUPLE(TEXT_CELL("dropped"))->at)[N_NUMBER];
}

/* ---- the start ---- */

static void hold_fence(struct sql_call *call)
{
    sql_emit(call, TUPLE(call->p[1]));
}

static void get_feeds(struct sql_call *call)
{
    EACH_ROW (row, call->tables->of[T_FEED]) {
        const struct span *f = (*row)->at,
                          *h = sql_join(call, T_HEAD, TUPLE(f[FEED_ID], f[FEED_FLOOR])->at);
        if (cell_number(f[FEED_STANDING]) < RETIRED)
            sql_emit(call, TUPLE(f[FEED_SPACE], f[FEED_AUTHOR], f[FEED_INCARNATION], f[FEED_SIZE],
                                 f[FEED_HLC], f[FEED_FRONTIER], f[FEED_HEAD],
                                 cell_of(cell_number(f[FEED_FORK_AT])), f[FEED_BYTES],
                                 f[FEED_STANDING], h[H_HEAD], h[H_FRONTIER]));
    }
}

static void get_arrived(struct sql_call *call)
{
    struct span last = NULL_CELL;

    EACH_ROW (row, call->tables->of[T_RECORD])
        if (number_in(*row, R_ARRIVAL) >= cell_number(last))
            last = (*row)->at[R_ARRIVAL];
    sql_emit(call, TUPLE(last, dropped_arrival(call)));
}

static void get_mark(struct sql_call *call)
{
    get_arrived(call);
    struct tuple *row = call->result.rows;

    if (row->at[0].data == nullptr || cell_number(row->at[1]) > cell_number(row->at[0]))
        row->at[0] = row->at[1];
    row->n = 1;
}

/* ---- writing ---- */

static void put_feed(struct sql_call *call)
{
    const struct tuple *old = tables_find(call->tables, T_FEED, &call->p[2]);
    const struct span *p = call->p, zero = cell_of(0);
    struct tuple row =
        *TUPLE(p[2], p[3], p[4], p[5], p[6], p[7], p[8], p[9], p[10], p[11], zero, NULL_CELL, zero);

    if (old != nullptr && number_in(old, FEED_SIZE) > sql_number(call, 6))
        return;
    for (uint32_t i = 0; old != nullptr && i < row.n; i++)
        if (i < FEED_SIZE || i >= FEED_BYTES)
            row.at[i] = old->at[i];
    if (old != nullptr && number_in(old, FEED_SIZE) < sql_number(call, 6))
        row.at[FEED_BYTES] = cell_of(number_in(old, FEED_BYTES) + sql_number(call, 11));
    sql_put(call, &row);
}

static void put_records(struct sql_call *call)
{
    const struct tuples old = tables_range(call->tables, T_RECORD, call->p[2], 0, LAST);
    const uint64_t last = old.n > 0 ? number_in(old.list[old.n - 1], R_SEQ) : 0;
    struct tuple row = {R_END, {[R_FEED] = call->p[2], [R_SPACE] = call->p[3]}};
    size_t cursors[R_END] = {0};

    while (cell_next(call->p[4], &cursors[R_SEQ], &row.at[R_SEQ])) {
        for (uint32_t i = R_KIND; i < R_END; i++) {
            (void)cell_next(call->p[5 + i - R_KIND], &cursors[i], &row.at[i]);
            if (i >= R_OBJECT && i != R_PLACE && number_in(&row, i) == 0)
                row.at[i] = NULL_CELL;
        }
        if (number_in(&row, R_SEQ) > last)
            sql_put(call, &row);
    }
}

static void put_head(struct sql_call *call)
{
    const struct span *p = call->p, *old = sql_join(call, T_HEAD, &p[2]);

    sql_put(call, TUPLE(p[2], p[3], p[4], p[5], old[H_FRONTIER], old[H_ANCHORED]));
}

static void mark_fork(struct sql_call *call)
{
    const struct tuple *feed = tables_find(call->tables, T_FEED, &call->p[2]);

    if (feed == nullptr || feed->at[FEED_FORK_AT].data != nullptr)
        return;
    (void)sql_set(call, T_FEED, feed, FEED_FORK_AT, call->p[3]);
    call->result.n_changed++;
}

static void cut_feed(struct sql_call *call)
{
    const struct tuple *feed = tables_find(call->tables, T_FEED, &call->p[2]);

    (void)delete_range(call, T_RECORD, call->p[2], sql_number(call, 3) + 1, LAST);
    (void)delete_range(call, T_HEAD, call->p[2], sql_number(call, 3) + 1, LAST);
    if (feed != nullptr && sql_number(call, 3) > 0) {
        (void)sql_set(call, T_FEED, feed, FEED_SIZE, call->p[3]);
    } else if (feed != nullptr) {
        tables_delete(call->tables, T_FEED, feed);
        call->result.n_changed++;
    }
}

static void reset_feed(struct sql_call *call)
{
    const struct tuple *feed = tables_find(call->tables, T_FEED, &call->p[2]);

    if (feed == nullptr)
        return;
    const struct tuple *head = head_at(call, feed->at[FEED_ID], feed->at[FEED_SIZE]);
    feed = sql_set(call, T_FEED, feed, FEED_FORK_AT, NULL_CELL);
    feed = sql_set(call, T_FEED, feed, FEED_STANDING, call->p[4]);
    if (sql_number(call, 3) > number_in(feed, FEED_FLOOR))
        feed = sql_set(call, T_FEED, feed, FEED_FLOOR, call->p[3]);
    if (head != nullptr)
        (void)sql_set(call, T_HEAD, head, H_FRONTIER, feed->at[FEED_FRONTIER]);
    call->result.n_changed = head != nullptr;
}

static void note_gap(struct sql_call *call)
{
    tables_store(call->tables, T_NOTE, TUPLE(TEXT_CELL("dropped"), call->p[2], NO_BYTES));
    call->result.n_changed++;
}

/* ---- reading ---- */

static void find_newest(struct sql_call *call)
{
    const struct tuples records = tables_range(call->tables, T_RECORD, call->p[1], 0, LAST);

    EACH_ROW (row, records) {
        const struct span *r = (*row)->at;
        if (cells_cmp(&r[R_SPACE], &call->p[2], 3) == 0)
            sql_emit(call, TUPLE(r[R_ARRIVAL], r[R_FEED], r[R_SEQ], r[R_HELD], r[R_HLC],
                                 r[R_RECORD], r[R_ARRIVAL]));
    }
    sql_keep_highest(call, 1);
}

static void find_arrival(struct sql_call *call)
{
    EACH_ROW (row, call->tables->of[T_RECORD]) {
        const struct span *r = (*row)->at;
        if (span_eq(r[R_ARRIVAL], call->p[1]))
            sql_emit(call, TUPLE(r[R_ARRIVAL], r[R_FEED], r[R_SEQ], r[R_HELD], r[R_HLC], NO_BYTES));
    }
}

static bool is_listed(const struct sql_call *call, const struct span *r)
{
    const struct span *p = call->p;

    return cell_number(r[R_ARRIVAL]) > sql_number(call, 1) &&
           (p[3].size == 0 || span_eq(r[R_SPACE], p[3])) &&
           (p[4].size == 0 ? !span_eq(r[R_KIND], TEXT_CELL("@report"))
                           : span_eq(r[R_KIND], p[4])) &&
           (p[5].size == 0 || span_eq(r[R_KEY], p[5]));
}

static void list_records(struct sql_call *call)
{
    uint64_t n_bytes = 0;

    EACH_ROW (row, call->tables->of[T_RECORD]) {
        const struct span *r = (*row)->at;
        if (is_listed(call, r))
            sql_emit(call,
                     TUPLE(r[R_ARRIVAL], r[R_FEED], r[R_SEQ], r[R_HELD], r[R_HLC], r[R_RECORD]));
    }
    sql_keep_distinct(call, sql_number(call, 2));
    for (uint32_t i = 0; i < call->result.n_rows; i++) {
        n_bytes += call->result.rows[i].at[5].size;
        if (i > 0 && n_bytes > sql_number(call, 6))
            call->result.n_changed = call->result.n_rows = i;
    }
}

static bool is_later(const struct span *a, const struct span *b)
{
    return cells_cmp(TUPLE(a[R_PLACE], a[R_HLC], a[R_HASH])->at,
                     TUPLE(b[R_PLACE], b[R_HLC], b[R_HASH])->at, 3) > 0;
}

static void get_winners(struct sql_call *call)
{
    size_t cursors[2] = {0};
    struct span mark, key;

    while (cell_next(call->p[1], &cursors[0], &mark) && cell_next(call->p[2], &cursors[1], &key)) {
        const struct span *last = sql_nulls.at;
        EACH_ROW (row, call->tables->of[T_RECORD])
            if (span_eq((*row)->at[R_OBJECT], mark) &&
                (last == sql_nulls.at || is_later((*row)->at, last)))
                last = (*row)->at;
        sql_emit(call, TUPLE(last[R_HASH], last[R_PLACE], last[R_CONTENT],
                             sql_entry(call, key, LIVE_LAYER, ANCHORED_LAYER, 0)[E_BYTES]));
    }
}

/* The furthest head that the limits allow, but at least the next one. */
static const struct tuple *end_of_chunk(const struct sql_call *call, struct tuples records)
{
    const struct tuple *end = nullptr;
    uint64_t bytes = 0, last = 0, last_fitting = 0;

    for (uint32_t i = 0; i < records.n && i < sql_number(call, 3); i++) {
        bytes += records.list[i]->at[R_RECORD].size;
        last = number_in(records.list[i], R_SEQ);
        last_fitting = bytes <= sql_number(call, 4) ? last : last_fitting;
    }
    const struct tuples heads =
        tables_range(call->tables, T_HEAD, call->p[1], sql_number(call, 2), last);
    EACH_ROW (head, heads)
        if (end == nullptr || number_in(*head, H_SIZE) <= last_fitting)
            end = *head;
    return end;
}

static void audit_chunk(struct sql_call *call)
{
    const struct tuples records =
        tables_range(call->tables, T_RECORD, call->p[1], sql_number(call, 2), LAST);
    const struct tuple *end = end_of_chunk(call, records);

    EACH_ROW (row, records) {
        const struct span *r = (*row)->at;
        if (end == nullptr || cell_number(r[R_SEQ]) > number_in(end, H_SIZE))
            break;
        sql_emit(call, TUPLE(r[R_SEQ], r[R_RECORD],
                             span_eq(r[R_SEQ], end->at[H_SIZE]) ? end->at[H_HEAD] : NULL_CELL,
                             r[R_SPACE], r[R_KIND], r[R_KEY], r[R_HLC], r[R_HASH], r[R_HELD],
                             r[R_OBJECT], r[R_PLACE], r[R_REPLACES], r[R_CONTENT], r[R_NAME]));
    }
}

static void get_chunk(struct sql_call *call)
{
    audit_chunk(call);
    for (uint32_t i = 0; i < call->result.n_rows; i++)
        call->result.rows[i].n = 3;
}

static void get_records(struct sql_call *call)
{
    const struct tuples records = tables_range(call->tables, T_RECORD, call->p[1],
                                               sql_number(call, 2) + 1, sql_number(call, 3));

    EACH_ROW (row, records)
        if (!sql_emit_on_page(
                call, TUPLE(NO_BYTES, (*row)->at[R_RECORD], (*row)->at[R_HASH], (*row)->at[R_SEQ])))
            break;
}

static void get_head(struct sql_call *call)
{
    const struct tuples heads =
        tables_range(call->tables, T_HEAD, call->p[1], 0, sql_number(call, 2));

    if (heads.n > 0)
        sql_emit(call, TUPLE(NO_BYTES, heads.list[heads.n - 1]->at[H_HEAD]));
}

/* No run has so many feeds that one is retired. */
static void get_authors(struct sql_call *call)
{
    const struct tuples *feeds = &call->tables->of[T_FEED];

    EACH_ROW (row, *feeds) {
        const struct span *f = (*row)->at;
        bool is_newest = true;
        EACH_ROW (other, *feeds)
            is_newest &= !span_eq((*other)->at[FEED_AUTHOR], f[FEED_AUTHOR]) ||
                         number_in(*other, FEED_HLC) < cell_number(f[FEED_HLC]) ||
                         (number_in(*other, FEED_HLC) == cell_number(f[FEED_HLC]) && other <= row);
        if (is_newest)
            sql_emit(call, TUPLE(f[FEED_AUTHOR], NO_BYTES, NO_BYTES, cell_of(0), f[FEED_HLC]));
    }
    sql_keep_highest(call, sql_number(call, 1));
}

/* ---- dropping history ---- */

static void mark_anchored(struct sql_call *call)
{
    const struct span *p = call->p, *old = sql_join(call, T_HEAD, &p[1]);

    if (old == sql_nulls.at)
        sql_put(call, TUPLE(p[1], p[2], p[3], p[4], p[5], p[6]));
    else if (old[H_ANCHORED].data == nullptr)
        sql_put(call, TUPLE(p[1], p[2], old[H_ROOT], old[H_HEAD], p[5], p[6]));
}

static bool is_telemetry(const struct span *f)
{
    return !span_eq(f[FEED_SPACE], TEXT_CELL("evidence")) &&
           !span_eq(f[FEED_SPACE], TEXT_CELL("kernel/governance"));
}

/* The head to which this feed's floor may rise, or nullptr. */
static const struct tuple *next_floor(const struct sql_call *call, const struct span *f)
{
    const struct tuples heads =
        tables_range(call->tables, T_HEAD, f[FEED_ID], cell_number(f[FEED_FLOOR]), LAST);
    uint64_t used = 0;

    if (!is_telemetry(f))
        return nullptr;
    EACH_ROW (other, call->tables->of[T_FEED])
        used += is_telemetry((*other)->at) && span_eq((*other)->at[FEED_AUTHOR], f[FEED_AUTHOR])
                    ? number_in(*other, FEED_BYTES)
                    : 0;
    EACH_ROW (head, heads) {
        const uint64_t anchored_ms = number_in(*head, H_ANCHORED);
        if (anchored_ms > 0)
            return anchored_ms <= sql_number(call, 2) &&
                           (anchored_ms <= sql_number(call, 1) || used > sql_number(call, 3))
                       ? *head
                       : nullptr;
    }
    return nullptr;
}

static void raise_floor(struct sql_call *call)
{
    const struct tuple *due = nullptr;

    EACH_ROW (feed, call->tables->of[T_FEED]) {
        const struct tuple *head = next_floor(call, (*feed)->at);
        if (head != nullptr &&
            (due == nullptr || number_in(head, H_ANCHORED) < number_in(due, H_ANCHORED)))
            due = head;
    }
    if (due == nullptr)
        return;
    const struct span *h = due->at;
    const struct tuples below =
        tables_range(call->tables, T_RECORD, h[H_FEED], 0, cell_number(h[H_SIZE]));
    const uint64_t arrival = below.n > 0 ? number_in(below.list[below.n - 1], R_ARRIVAL) : 0;
    if (arrival >= cell_number(dropped_arrival(call)))
        tables_store(call->tables, T_NOTE, TUPLE(TEXT_CELL("dropped"), cell_of(arrival), NO_BYTES));
    (void)sql_set(call, T_FEED, tables_find(call->tables, T_FEED, h), FEED_FLOOR, h[H_SIZE]);
    (void)sql_set(call, T_HEAD, due, H_ANCHORED, cell_of(0));
    sql_emit(call, TUPLE(h[H_FRONTIER], h[H_HEAD], h[H_FEED], dropped_arrival(call)));
}

static void drop_records_of(struct sql_call *call, const struct tuple *feed, uint64_t first)
{
    const struct span id = feed->at[FEED_ID];
    const uint64_t floor = number_in(feed, FEED_FLOOR), had = number_in(feed, FEED_BYTES);
    const uint64_t last = first + sql_number(call, 1) < floor ? first + sql_number(call, 1) : floor;
    const struct tuples records = tables_range(call->tables, T_RECORD, id, 0, last);
    uint64_t freed = 0;

    EACH_ROW (row, records)
        freed += (*row)->at[R_RECORD].size;
    freed += sql_number(call, 2) * delete_range(call, T_RECORD, id, 0, last);
    freed += sql_number(call, 2) * delete_range(call, T_HEAD, id, 0, last - (last == floor));
    (void)sql_set(call, T_FEED, feed, FEED_BYTES, cell_of(had > freed ? had - freed : 0));
    sql_emit(call, TUPLE(NO_BYTES, NO_BYTES, id, cell_of(freed)));
}

static void drop_records(struct sql_call *call)
{
    EACH_ROW (feed, call->tables->of[T_FEED]) {
        const struct span *f = (*feed)->at;
        const struct tuples due =
            tables_range(call->tables, T_RECORD, f[FEED_ID], 0, cell_number(f[FEED_FLOOR]));
        const struct span anchored =
            sql_join(call, T_HEAD, TUPLE(f[FEED_ID], f[FEED_FLOOR])->at)[H_ANCHORED];
        if (due.n > 0 && anchored.data != nullptr && cell_number(anchored) == 0) {
            drop_records_of(call, *feed, number_in(due.list[0], R_SEQ));
            return;
        }
    }
}

static void say_yes(struct sql_call *call)
{
    if (sql_number(call, 1) > 1)
        sql_emit(call, TUPLE(NO_BYTES));
}

static void find_nothing(struct sql_call *)
{
}

const struct sql_statement sql_feeds[] = {
    {"^SELECT epoch FROM fence WHERE service = 'apm2-anti", hold_fence, T_FEED_FENCE, SQL_FENCED},
    {"^SELECT namespace, author, incarnation", get_feeds, T_FEED, 0},
    {"^SELECT (SELECT max(arrival)", get_arrived, T_RECORD, 0},
    {"^SELECT greatest((SELECT max(arrival)", get_mark, T_RECORD, SQL_RARE},
    {"^INSERT INTO feed (", put_feed, T_FEED, SQL_FENCED},
    {"^INSERT INTO feed_record (", put_records, T_RECORD, SQL_FENCED},
    {"^INSERT INTO feed_head (feed, size, root, head)", put_head, T_HEAD, SQL_FENCED},
    {"^UPDATE feed SET fork_at", mark_fork, T_FEED, SQL_FENCED | SQL_RARE},
    {"^WITH records AS (DELETE", cut_feed, T_FEED, SQL_FENCED | SQL_RARE},
    {"^WITH f AS (UPDATE feed SET fork_at", reset_feed, T_FEED, SQL_FENCED | SQL_RARE},
    {"^INSERT INTO feed_note SELECT 'dropped'", note_gap, T_FEED, SQL_FENCED | SQL_RARE},
    {"ORDER BY arrival DESC LIMIT 1", find_newest, T_RECORD, SQL_RARE},
    {"FROM feed_record WHERE arrival = $1", find_arrival, T_RECORD, SQL_RARE},
    {"row_number() OVER w AS nth", list_records, T_RECORD, SQL_RARE},
    {"^SELECT w.hash, w.place", get_winners, T_RECORD, 0},
    {"last.head END, namespace", audit_chunk, T_RECORD, SQL_RARE},
    {"^WITH stretch AS", get_chunk, T_RECORD, 0},
    {"^SELECT '', record, hash, seq", get_records, T_RECORD, 0},
    {"^SELECT '', head FROM feed_head", get_head, T_HEAD, SQL_RARE},
    {"^SELECT author, ''", get_authors, T_FEED, 0},
    {"^INSERT INTO feed_head (feed, size, root, head, frontier", mark_anchored, T_HEAD, 0},
    {"^WITH due AS (SELECT h.*", raise_floor, T_FEED, 0},
    {"^WITH due AS (SELECT feed, floor", drop_records, T_FEED, 0},
    {"^SELECT '' WHERE pg_total_relation_size", say_yes, T_FEED, SQL_RARE},
    {"FROM feed_import", find_nothing, T_FEED, 0},
    {0},
};
