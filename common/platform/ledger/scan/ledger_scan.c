#include "common/platform/ledger/scan/ledger_scan.h"

#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/ledger/query/ledger_floor.h"
#include "common/platform/ledger/query/ledger_state.h"
#include "common/platform/os/mem.h"

#define SEGMENT_COLUMNS                                                                            \
    "SELECT namespace, first_seq, n_records, chain, tree_root, height FROM segment_v1 "
static const char segments_sql[] =
    SEGMENT_COLUMNS "WHERE height = $1::bigint ORDER BY namespace COLLATE \"C\"";
struct stretch_sql {
    const char *open; /* nullptr: nothing to open */
    const char *more;
};
/* Many small blocks a time, or one large one, so that memory stays at a few blocks and the two
 * processes seldom wait for one another. What is left out of a page is not read from disk. A
 * damaged size counts as a large one. */
#define PAGE_BYTES_MAX "4194304"
static const struct stretch_sql blocks_sql = {
    nullptr,
    "SELECT height, block, proposal, n_bundles, bundles, proof, outcomes, state_root, "
    "authority_root, ledger_root, block_height, parent, epoch, term, seq, n_bytes, time_ms "
    "FROM (SELECT *, sum(CASE WHEN n_bytes BETWEEN 0 AND " PAGE_BYTES_MAX " THEN n_bytes::integer "
    "ELSE " PAGE_BYTES_MAX " END) OVER (ORDER BY height ROWS BETWEEN UNBOUNDED PRECEDING AND 1 "
    "PRECEDING) AS before "
    "FROM (SELECT * FROM block_v1 WHERE height > $1::bigint ORDER BY height LIMIT 512) AS page) "
    "AS counted WHERE before IS NULL OR before < " PAGE_BYTES_MAX " ORDER BY height"};
/* One sort for the whole walk: neither view has an index by height. */
static const struct stretch_sql places_sql = {
    "DECLARE places CURSOR FOR SELECT height, position, bundle FROM bundle_v1 "
    "WHERE height > $1::bigint ORDER BY height, position",
    "FETCH 1000 FROM places"};
static const struct stretch_sql all_segments_sql = {
    "DECLARE all_segments CURSOR FOR " SEGMENT_COLUMNS
    "WHERE height > $1::bigint ORDER BY height, namespace COLLATE \"C\"",
    "FETCH 1000 FROM all_segments"};
static const char find_place_sql[] =
    "SELECT height, position, bundle FROM bundle_v1 WHERE bundle = $1::bytea";
static const char stray_sql[] =
    "SELECT height, which FROM (SELECT height, 0::bigint AS which FROM segment_v1 "
    "UNION ALL SELECT height, 1 FROM block_v1) AS every "
    "WHERE height < 1 OR height > $1::bigint ORDER BY height LIMIT 1";
static const char parent_sql[] = "SELECT parent FROM block_v1 WHERE height = $1::bigint";
/* In these three, $1 is the floor. */
static const struct db_statement proven = {
    .sql =
        "SELECT coalesce(max(height), CASE WHEN $1::bigint < $2::bigint THEN $1::bigint END, 0)"
        " FROM block_v1 WHERE proof IS NOT NULL AND height > $1::bigint AND height < $2::bigint"};
static const struct db_statement whole = {
    .sql = "SELECT $1::bigint + count(*) FROM (SELECT height, row_number() OVER (ORDER BY height)"
           " AS place FROM block_v1 WHERE height > $1::bigint) AS b"
           " WHERE height - $1::bigint = place"};
/* A damaged height may be any number: the block, or the number of rows, has to confirm it. */
static const struct db_statement newest = {
    .sql = "SELECT coalesce((SELECT height FROM block_v1 WHERE height = block_height OR height <="
           " (SELECT $1::bigint + count(*) FROM block_v1 WHERE height > $1::bigint)"
           " ORDER BY height DESC LIMIT 1), 0)::bigint"};
static const struct db_statement has_result = {
    .sql = "SELECT 1 FROM block_v1 WHERE height = $1::bigint AND block = $2::bytea"
           " AND state_root = $3::bytea"};
static const char knows_floor_sql[] = "SELECT 1 WHERE to_regclass('floor_v1') IS NOT NULL";
static const char epoch_sql[] =
    "SELECT proof FROM epoch_v1 WHERE epoch > $1::bigint ORDER BY epoch LIMIT 1";

/* Rows of a whole view, fetched a stretch at a time. */
struct stretch {
    struct db_rows *rows;
    uint32_t next;
    bool is_open;   /* the cursor is declared */
    uint64_t after; /* the height where it begins; blocks: of the last one taken */
};

struct ledger_scan {
    struct db_console *console; /* nullptr: the rows come from the feed */
    struct ledger_feed feed;
    bool is_borrowed;
    struct db_rows *segments;
    struct stretch blocks; /* what the last one borrows from */
    struct stretch places;
    struct stretch all_segments;
};

static enum apm_err explained(enum apm_err err, const struct error_detail *why,
                              struct ledger_error *error)
{
    if (err == APM_OK)
        return APM_OK;
    (void)ledger_fail(error, err, "database: %s", why->text);
    if (err == APM_ERR_DB_FAILED || err == APM_ERR_DENIED)
        error->cause = LEDGER_CAUSE_READ_REFUSED;
    else if (err != APM_ERR_DB_DAMAGED)
        error->cause = LEDGER_CAUSE_NO_ANSWER;
    return err;
}

enum apm_err ledger_scan_open(const struct db_console_setup *setup, struct ledger_scan **ret_scan,
                              struct ledger_error *ret_error)
{
    struct ledger_scan *scan = mem_new(1, sizeof(*scan));
    struct error_detail why;
    enum apm_err err = db_console_open(setup, &scan->console, &why);
    /* One snapshot for all reads: a node may be committing meanwhile. */
    if (err == APM_OK)
        err = db_console_do(scan->console, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", &why);
    if (err != APM_OK)
        ledger_scan_close(&scan);
    else
        *ret_scan = scan;
    return explained(err, &why, ret_error);
}

struct ledger_scan *ledger_scan_on(struct db_console *console)
{
    struct ledger_scan *scan = mem_new(1, sizeof(*scan));
    scan->console = console;
    scan->is_borrowed = true;
    return scan;
}

struct ledger_scan *ledger_scan_of(const struct ledger_feed *feed)
{
    struct ledger_scan *scan = mem_new(1, sizeof(*scan));
    scan->feed = *feed;
    return scan;
}

void ledger_scan_close(struct ledger_scan **scan)
{
    if (*scan == nullptr)
        return;
    db_console_free_rows(&(*scan)->blocks.rows);
    db_console_free_rows(&(*scan)->places.rows);
    db_console_free_rows(&(*scan)->all_segments.rows);
    db_console_free_rows(&(*scan)->segments);
    if ((*scan)->console != nullptr)
        PQclear(db_console_run((*scan)->console, "CLOSE ALL")); /* its cursors */
    if (!(*scan)->is_borrowed)
        db_console_close(&(*scan)->console);
    free(*scan);
    *scan = nullptr;
}

enum apm_err ledger_scan_ask(struct ledger_scan *scan, struct db_query query,
                             struct db_rows **ret_rows, struct ledger_error *ret_error)
{
    struct error_detail why;

    if (scan->console == nullptr)
        return APM_ERR_NOT_FOUND;
    return explained(db_console_query(scan->console, &query, ret_rows, &why), &why, ret_error);
}

/* Replaces *rows by the answer. `param` is passed if the statement has one. */
static enum apm_err ask(struct ledger_scan *scan, const char *sql, struct db_param param,
                        struct db_rows **rows, struct ledger_error *error)
{
    const struct db_statement statement = {.sql = sql};
    const struct db_query query = {&statement, strchr(sql, '$') != nullptr, {param}};

    db_console_free_rows(rows);
    return ledger_scan_ask(scan, query, rows, error);
}

/* Likewise; NOT_FOUND if the answer has no row. */
static enum apm_err find(struct ledger_scan *scan, const char *sql, struct db_param param,
                         struct db_rows **rows, struct ledger_error *error)
{
    enum apm_err err = ask(scan, sql, param, rows, error);
    return err == APM_OK && db_rows_n(*rows) == 0 ? APM_ERR_NOT_FOUND : err;
}

/* ---- the floor and the base ---- */

/* NOT_FOUND: there is no row, or the database has no such view yet. */
static enum apm_err find_if_known(struct ledger_scan *scan, struct db_query query,
                                  struct db_rows **rows, struct ledger_error *error)
{
    enum apm_err err = find(scan, knows_floor_sql, db_u64(0), rows, error);

    db_console_free_rows(rows);
    if (err == APM_OK)
        err = ledger_scan_ask(scan, query, rows, error);
    if (err != APM_OK || db_rows_n(*rows) > 0)
        return err;
    db_console_free_rows(rows);
    return APM_ERR_NOT_FOUND;
}

/* The first column; 0 without a row. */
static enum apm_err height_if_known(struct ledger_scan *scan, struct db_query query,
                                    uint64_t *ret_height, struct ledger_error *error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find_if_known(scan, query, &rows, error);

    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        return err;
    *ret_height = err == APM_OK ? db_get_u64(rows, 0, 0) : 0;
    db_console_free_rows(&rows);
    return APM_OK;
}

enum apm_err ledger_scan_floor(struct ledger_scan *scan, struct anchor *ret_floor,
                               struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find_if_known(scan, ledger_floor_read(), &rows, ret_error);

    ret_floor->height = 0;
    if (err == APM_OK && (err = ledger_floor_of(rows, ret_floor)) != APM_OK)
        (void)ledger_fail(ret_error, err, "table ledger_floor is damaged");
    db_console_free_rows(&rows);
    return err == APM_ERR_NOT_FOUND ? APM_OK : err;
}

enum apm_err ledger_scan_floor_height(struct ledger_scan *scan, uint64_t *ret_height,
                                      struct ledger_error *ret_error)
{
    return height_if_known(scan, ledger_floor_read(), ret_height, ret_error);
}

enum apm_err ledger_scan_base(struct ledger_scan *scan, struct db_rows **ret_rows,
                              struct ledger_error *ret_error)
{
    return find_if_known(scan, ledger_state_base(), ret_rows, ret_error);
}

enum apm_err ledger_scan_base_height(struct ledger_scan *scan, uint64_t *ret_height,
                                     struct ledger_error *ret_error)
{
    static const struct db_statement height = {.sql = "SELECT height FROM state_base_v1"};

    return height_if_known(scan, (struct db_query){.statement = &height}, ret_height, ret_error);
}

enum apm_err ledger_scan_has_result(struct ledger_scan *scan, const struct ledger_result *result,
                                    bool *ret_is_there, struct ledger_error *ret_error)
{
    const struct db_query query = DB_QUERY(&has_result, db_limit(result->height),
                                           db_hash(&result->block), db_hash(&result->state_root));
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_ask(scan, query, &rows, ret_error);

    if (err == APM_OK)
        *ret_is_there = db_rows_n(rows) > 0;
    db_console_free_rows(&rows);
    return err;
}

/* ---- blocks and what belongs to them ---- */

static struct ledger_segment_row segment_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_segment_row){
        .space = db_get_bytes(rows, row, 0),
        .first_seq = db_get_u64(rows, row, 1),
        .n_records = db_get_u64(rows, row, 2),
        .chain = db_get_hash(rows, row, 3),
        .tree_root = db_get_hash(rows, row, 4),
        .height = db_get_u64(rows, row, 5),
    };
}

enum apm_err ledger_scan_segments(struct ledger_scan *scan, uint64_t height,
                                  struct ledger_segment_row ret_rows[LEDGER_SCAN_SEGMENTS_MAX],
                                  uint32_t *ret_n, struct ledger_error *ret_error)
{
    enum apm_err err = ask(scan, segments_sql, db_u64(height), &scan->segments, ret_error);
    if (err != APM_OK)
        return err;
    uint32_t n = db_rows_n(scan->segments);
    if (n > LEDGER_SCAN_SEGMENTS_MAX)
        return ledger_fail(ret_error, APM_ERR_CORRUPT, "segment_v1: %u namespaces at height %llu",
                           n, (unsigned long long)height);
    for (uint32_t i = 0; i < n; i++)
        ret_rows[i] = segment_of(scan->segments, i);
    *ret_n = n;
    return APM_OK;
}

static struct ledger_place place_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_place){
        .height = db_get_u64(rows, row, 0),
        .position = db_get_u64(rows, row, 1),
        .bundle = db_get_hash(rows, row, 2),
    };
}

/* Its next row, at stretch->next. NOT_FOUND after the last. */
static enum apm_err peek(struct ledger_scan *scan, struct stretch *stretch,
                         const struct stretch_sql *sql, struct ledger_error *error)
{
    if (!stretch->is_open && sql->open != nullptr) {
        enum apm_err err = ask(scan, sql->open, db_u64(stretch->after), &stretch->rows, error);
        if (err != APM_OK)
            return err;
        stretch->is_open = true;
    }
    if (stretch->rows != nullptr && stretch->next < db_rows_n(stretch->rows))
        return APM_OK;
    stretch->next = 0;
    return find(scan, sql->more, db_u64(stretch->after), &stretch->rows, error);
}

void ledger_scan_start_after(struct ledger_scan *scan, uint64_t height)
{
    db_console_free_rows(&scan->blocks.rows);
    scan->blocks = (struct stretch){.after = height};
    scan->places.after = scan->all_segments.after = height;
}

static struct ledger_row block_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_row){
        .height = db_get_u64(rows, row, 0),
        .block = db_get_hash(rows, row, 1),
        .proposal = db_get_bytes(rows, row, 2),
        .n_bundles = db_get_u64(rows, row, 3),
        .bundles = db_get_bytes(rows, row, 4),
        .proof = db_get_bytes(rows, row, 5),
        .outcomes = db_get_bytes(rows, row, 6),
        .state_root = db_get_hash(rows, row, 7),
        .authority_root = db_get_hash(rows, row, 8),
        .ledger_root = db_get_hash(rows, row, 9),
        .block_height = db_get_u64(rows, row, 10),
        .parent = db_get_hash(rows, row, 11),
        .rank = {db_get_u64(rows, row, 12), db_get_u64(rows, row, 13), db_get_u64(rows, row, 14)},
        .n_bytes = db_get_u64(rows, row, 15),
        .time_ms = db_get_u64(rows, row, 16),
    };
}

static enum apm_err next_of_feed(struct ledger_scan *scan, struct ledger_row *ret_row,
                                 struct ledger_error *error)
{
    enum apm_err err;

    do
        err = scan->feed.next_block(scan->feed.context, ret_row, error);
    while (err == APM_OK && ret_row->height <= scan->blocks.after);
    return err;
}

enum apm_err ledger_scan_next_block(struct ledger_scan *scan, struct ledger_row *ret_row,
                                    struct ledger_error *ret_error)
{
    if (scan->console == nullptr)
        return next_of_feed(scan, ret_row, ret_error);
    enum apm_err err = peek(scan, &scan->blocks, &blocks_sql, ret_error);
    if (err != APM_OK)
        return err;
    *ret_row = block_of(scan->blocks.rows, scan->blocks.next++);
    scan->blocks.after = ret_row->height;
    return APM_OK;
}

bool ledger_scan_look_ahead(const struct ledger_scan *scan, uint32_t i, struct ledger_row *ret_row)
{
    const struct stretch *blocks = &scan->blocks;
    if (scan->console == nullptr)
        return scan->feed.look_ahead(scan->feed.context, i, ret_row);
    if (blocks->rows == nullptr || i >= db_rows_n(blocks->rows) - blocks->next)
        return false;
    *ret_row = block_of(blocks->rows, blocks->next + i);
    return true;
}

enum apm_err ledger_scan_peek_place(struct ledger_scan *scan, struct ledger_place *ret_place,
                                    struct ledger_error *ret_error)
{
    enum apm_err err = peek(scan, &scan->places, &places_sql, ret_error);
    if (err == APM_OK)
        *ret_place = place_of(scan->places.rows, scan->places.next);
    return err;
}

void ledger_scan_take_place(struct ledger_scan *scan)
{
    scan->places.next++;
}

enum apm_err ledger_scan_peek_segment(struct ledger_scan *scan, struct ledger_segment_row *ret_row,
                                      struct ledger_error *ret_error)
{
    enum apm_err err = peek(scan, &scan->all_segments, &all_segments_sql, ret_error);
    if (err == APM_OK)
        *ret_row = segment_of(scan->all_segments.rows, scan->all_segments.next);
    return err;
}

void ledger_scan_take_segment(struct ledger_scan *scan)
{
    scan->all_segments.next++;
}

enum apm_err ledger_scan_find_place(struct ledger_scan *scan, const struct hash *bundle,
                                    struct ledger_place *ret_place, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find(scan, find_place_sql, db_hash(bundle), &rows, ret_error);
    if (err == APM_OK)
        *ret_place = place_of(rows, 0);
    db_console_free_rows(&rows);
    return err;
}

enum apm_err ledger_scan_stray_height(struct ledger_scan *scan, uint64_t tip, uint64_t *ret_height,
                                      const char **ret_table, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find(scan, stray_sql, db_u64(tip), &rows, ret_error);
    if (err == APM_OK) {
        *ret_height = db_get_u64(rows, 0, 0);
        *ret_table = db_get_u64(rows, 0, 1) == 0 ? "segment" : "committed";
    }
    db_console_free_rows(&rows);
    return err;
}

enum apm_err ledger_scan_parent_at(struct ledger_scan *scan, uint64_t height,
                                   struct hash *ret_parent, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find(scan, parent_sql, db_u64(height), &rows, ret_error);
    if (err == APM_OK)
        *ret_parent = db_get_hash(rows, 0, 0);
    db_console_free_rows(&rows);
    return err;
}

enum apm_err ledger_scan_epoch_after(struct ledger_scan *scan, uint64_t epoch,
                                     uint8_t ret_proof[EPOCH_PROOF_BYTES_MAX], size_t *ret_size,
                                     struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = find(scan, epoch_sql, db_u64(epoch), &rows, ret_error);
    struct span proof = err == APM_OK ? db_get_bytes(rows, 0, 0) : span_of(nullptr, 0);
    if (scan->console == nullptr) {
        proof = scan->feed.epoch_after(scan->feed.context, epoch);
        err = proof.data != nullptr ? APM_OK : APM_ERR_NOT_FOUND;
    }
    if (proof.data != nullptr && proof.size <= EPOCH_PROOF_BYTES_MAX) {
        memcpy(ret_proof, proof.data, proof.size);
        *ret_size = proof.size;
    }
    db_console_free_rows(&rows);
    return err;
}

/* The answer is one number. The statement takes the floor, and perhaps `param`. */
static enum apm_err ask_height(struct ledger_scan *scan, const struct db_statement *statement,
                               uint64_t param, uint64_t *ret_height, struct ledger_error *error)
{
    struct db_rows *rows = nullptr;
    uint64_t floor = 0;
    enum apm_err err = ledger_scan_floor_height(scan, &floor, error);
    /* A damaged floor must not make the server's sums overflow. */
    const struct db_query query = {statement,
                                   strstr(statement->sql, "$2") != nullptr ? 2 : 1,
                                   {db_u64(floor < INT64_MAX / 2 ? floor : 0), db_u64(param)}};

    if (err == APM_OK)
        err = ledger_scan_ask(scan, query, &rows, error);
    if (err == APM_OK)
        *ret_height = db_get_u64(rows, 0, 0);
    db_console_free_rows(&rows);
    return err;
}

enum apm_err ledger_scan_tip_height(struct ledger_scan *scan, uint64_t *ret_height,
                                    struct ledger_error *ret_error)
{
    if (scan->console != nullptr)
        return ask_height(scan, &newest, 0, ret_height, ret_error);
    *ret_height = scan->feed.tip;
    return APM_OK;
}

enum apm_err ledger_scan_whole_height(struct ledger_scan *scan, uint64_t *ret_height,
                                      struct ledger_error *ret_error)
{
    return ask_height(scan, &whole, 0, ret_height, ret_error);
}

enum apm_err ledger_scan_proven_below(struct ledger_scan *scan, uint64_t height,
                                      uint64_t *ret_height, struct ledger_error *ret_error)
{
    return ask_height(scan, &proven, height, ret_height, ret_error);
}
