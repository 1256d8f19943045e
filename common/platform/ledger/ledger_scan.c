#include "common/platform/ledger/ledger_scan.h"

#include <endian.h>
#include <stdlib.h>

#include "common/platform/db/db.h"
#include "common/platform/os/mem.h"

#define SEGMENT_COLUMNS                                                                            \
    "SELECT namespace, first_seq, n_records, chain, tree_root, height FROM segment_v1 "
static const char segments_sql[] =
    SEGMENT_COLUMNS "WHERE height = $1::bigint ORDER BY namespace COLLATE \"C\"";
struct stretch_sql {
    const char *open; /* NULL: nothing to open */
    const char *more;
};
/* Many small blocks a time, or one large one, so that memory stays at a few blocks and the two
 * processes seldom wait for one another. What is left out of a page is not read from disk. A
 * damaged size counts as a large one. */
#define PAGE_BYTES_MAX "4194304"
static const struct stretch_sql blocks_sql = {
    NULL,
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
static const char proven_sql[] = "SELECT coalesce(max(height), 0)::bigint FROM block_v1 "
                                 "WHERE proof IS NOT NULL AND height > 0 AND height < $1::bigint";
static const char epoch_sql[] =
    "SELECT proof FROM epoch_v1 WHERE epoch > $1::bigint ORDER BY epoch LIMIT 1";
/* A damaged height may be any number: the block, or the number of rows, has to confirm it. */
static const char tip_sql[] =
    "SELECT coalesce((SELECT height FROM block_v1 WHERE height = block_height "
    "OR height <= (SELECT count(*) FROM block_v1) ORDER BY height DESC LIMIT 1), 0)::bigint";

/* Rows of a whole view, fetched a stretch at a time. */
struct stretch {
    PGresult *rows;
    int next;
    bool is_open;   /* the cursor is declared */
    uint64_t after; /* the height where it begins; blocks: of the last one taken */
};

struct ledger_scan {
    struct db_console *console;
    bool is_borrowed;
    PGresult *segments;
    struct stretch blocks; /* what the last one borrows from */
    struct stretch places;
    struct stretch all_segments;
};

/* Why the last statement failed. */
static enum apm_err refuse(struct ledger_scan *scan, const PGresult *result,
                           struct ledger_error *error)
{
    struct error_detail why;
    enum apm_err err = db_console_error(scan->console, result, &why);
    (void)ledger_fail(error, err, "database: %s", why.text);
    if (err != APM_ERR_DB_DAMAGED)
        error->cause = err == APM_ERR_DB_FAILED || err == APM_ERR_DENIED ? LEDGER_CAUSE_READ_REFUSED
                                                                         : LEDGER_CAUSE_NO_ANSWER;
    return err;
}

enum apm_err ledger_scan_open(const struct db_console_setup *setup, struct ledger_scan **ret_scan,
                              struct ledger_error *ret_error)
{
    struct ledger_scan *scan = mem_new(1, sizeof(*scan));
    struct error_detail why;
    enum apm_err err = db_console_open(setup, &scan->console, &why);
    if (err != APM_OK) {
        ledger_scan_close(&scan);
        (void)ledger_fail(ret_error, err, "database: %s", why.text);
        ret_error->cause = LEDGER_CAUSE_NO_ANSWER;
        return err;
    }
    /* One snapshot for all reads: a node may be committing meanwhile. */
    PGresult *begin =
        db_console_run(scan->console, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
    if (PQresultStatus(begin) != PGRES_COMMAND_OK)
        err = refuse(scan, begin, ret_error);
    PQclear(begin);
    if (err != APM_OK)
        ledger_scan_close(&scan);
    else
        *ret_scan = scan;
    return err;
}

struct ledger_scan *ledger_scan_on(struct db_console *console)
{
    struct ledger_scan *scan = mem_new(1, sizeof(*scan));
    scan->console = console;
    scan->is_borrowed = true;
    return scan;
}

void ledger_scan_close(struct ledger_scan **scan)
{
    if (*scan == NULL)
        return;
    PGresult *const rows[] = {(*scan)->blocks.rows, (*scan)->places.rows,
                              (*scan)->all_segments.rows, (*scan)->segments};
    for (size_t i = 0; i < N_ELEMENTS(rows); i++)
        PQclear(rows[i]);
    if ((*scan)->console != NULL)
        PQclear(db_console_run((*scan)->console, "CLOSE ALL")); /* its cursors */
    if (!(*scan)->is_borrowed)
        db_console_close(&(*scan)->console);
    free(*scan);
    *scan = NULL;
}

static struct span column(const PGresult *result, int row, int at)
{
    if (PQgetisnull(result, row, at))
        return (struct span){0};
    return span_of(PQgetvalue(result, row, at), (size_t)PQgetlength(result, row, at));
}

static uint64_t column_u64(const PGresult *result, int row, int at)
{
    struct span bytes = column(result, row, at);
    uint64_t value = 0;
    if (bytes.size == sizeof(value))
        memcpy(&value, bytes.data, sizeof(value));
    return be64toh(value);
}

static struct hash column_hash(const PGresult *result, int row, int at)
{
    struct span bytes = column(result, row, at);
    struct hash hash = {{0}};
    if (bytes.size == sizeof(hash.b))
        memcpy(hash.b, bytes.data, sizeof(hash.b));
    return hash;
}

/* Binary in, binary out. */
static PGresult *run(struct ledger_scan *scan, const char *sql, uint64_t parameter)
{
    uint64_t wire = htobe64(parameter);
    const char *values[] = {(const char *)&wire};
    const int lengths[] = {sizeof(wire)}, formats[] = {1};
    const struct db_console_call call = {sql, strchr(sql, '$') != NULL, values, lengths, formats};
    return db_console_call(scan->console, &call);
}

static struct ledger_segment_row segment_of(const PGresult *result, int row)
{
    return (struct ledger_segment_row){
        .space = column(result, row, 0),
        .first_seq = column_u64(result, row, 1),
        .n_records = column_u64(result, row, 2),
        .chain = column_hash(result, row, 3),
        .tree_root = column_hash(result, row, 4),
        .height = column_u64(result, row, 5),
    };
}

enum apm_err ledger_scan_segments(struct ledger_scan *scan, uint64_t height,
                                  struct ledger_segment_row ret_rows[LEDGER_SCAN_SEGMENTS_MAX],
                                  uint32_t *ret_n, struct ledger_error *ret_error)
{
    PQclear(scan->segments);
    scan->segments = run(scan, segments_sql, height);
    if (PQresultStatus(scan->segments) != PGRES_TUPLES_OK)
        return refuse(scan, scan->segments, ret_error);
    int n = PQntuples(scan->segments);
    if (n > (int)LEDGER_SCAN_SEGMENTS_MAX)
        return ledger_fail(ret_error, APM_ERR_CORRUPT, "segment_v1: %d namespaces at height %llu",
                           n, (unsigned long long)height);
    for (int i = 0; i < n; i++) {
        ret_rows[i] = segment_of(scan->segments, i);
    }
    *ret_n = (uint32_t)n;
    return APM_OK;
}

static struct ledger_place place_of(const PGresult *result, int row)
{
    return (struct ledger_place){
        .height = column_u64(result, row, 0),
        .position = column_u64(result, row, 1),
        .bundle = column_hash(result, row, 2),
    };
}

/* Whether a question was answered, and with a row. */
static enum apm_err has_row(struct ledger_scan *scan, PGresult *result, struct ledger_error *error)
{
    if (PQresultStatus(result) != PGRES_TUPLES_OK)
        return refuse(scan, result, error);
    return PQntuples(result) > 0 ? APM_OK : APM_ERR_NOT_FOUND;
}

/* Its next row, at stretch->next. NOT_FOUND after the last. */
static enum apm_err peek(struct ledger_scan *scan, struct stretch *stretch,
                         const struct stretch_sql *sql, struct ledger_error *error)
{
    if (!stretch->is_open && sql->open != NULL) {
        PGresult *result = run(scan, sql->open, stretch->after);
        stretch->is_open = PQresultStatus(result) == PGRES_COMMAND_OK;
        enum apm_err err = stretch->is_open ? APM_OK : refuse(scan, result, error);
        PQclear(result);
        if (err != APM_OK)
            return err;
    }
    if (stretch->rows == NULL || stretch->next == PQntuples(stretch->rows)) {
        PQclear(stretch->rows);
        stretch->rows = run(scan, sql->more, stretch->after);
        stretch->next = 0;
    }
    return has_row(scan, stretch->rows, error);
}

void ledger_scan_start_after(struct ledger_scan *scan, uint64_t height)
{
    PQclear(scan->blocks.rows);
    scan->blocks = (struct stretch){.after = height};
    scan->places.after = scan->all_segments.after = height;
}

static struct ledger_row block_of(const PGresult *rows, int row)
{
    return (struct ledger_row){
        .height = column_u64(rows, row, 0),
        .block = column_hash(rows, row, 1),
        .proposal = column(rows, row, 2),
        .n_bundles = column_u64(rows, row, 3),
        .bundles = column(rows, row, 4),
        .proof = column(rows, row, 5),
        .outcomes = column(rows, row, 6),
        .state_root = column_hash(rows, row, 7),
        .authority_root = column_hash(rows, row, 8),
        .ledger_root = column_hash(rows, row, 9),
        .block_height = column_u64(rows, row, 10),
        .parent = column_hash(rows, row, 11),
        .rank = {column_u64(rows, row, 12), column_u64(rows, row, 13), column_u64(rows, row, 14)},
        .n_bytes = column_u64(rows, row, 15),
        .time_ms = column_u64(rows, row, 16),
    };
}

enum apm_err ledger_scan_next_block(struct ledger_scan *scan, struct ledger_row *ret_row,
                                    struct ledger_error *ret_error)
{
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
    if (i >= (uint32_t)(PQntuples(blocks->rows) - blocks->next))
        return false;
    *ret_row = block_of(blocks->rows, blocks->next + (int)i);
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
    const char *values[] = {(const char *)bundle->b};
    const int lengths[] = {sizeof(bundle->b)}, formats[] = {1};
    const struct db_console_call call = {find_place_sql, 1, values, lengths, formats};
    PGresult *result = db_console_call(scan->console, &call);
    enum apm_err err = has_row(scan, result, ret_error);
    if (err == APM_OK)
        *ret_place = place_of(result, 0);
    PQclear(result);
    return err;
}

enum apm_err ledger_scan_stray_height(struct ledger_scan *scan, uint64_t tip, uint64_t *ret_height,
                                      const char **ret_table, struct ledger_error *ret_error)
{
    PGresult *result = run(scan, stray_sql, tip);
    enum apm_err err = has_row(scan, result, ret_error);
    if (err == APM_OK) {
        *ret_height = column_u64(result, 0, 0);
        *ret_table = column_u64(result, 0, 1) == 0 ? "segment" : "committed";
    }
    PQclear(result);
    return err;
}

enum apm_err ledger_scan_parent_at(struct ledger_scan *scan, uint64_t height,
                                   struct hash *ret_parent, struct ledger_error *ret_error)
{
    PGresult *result = run(scan, parent_sql, height);
    enum apm_err err = has_row(scan, result, ret_error);
    if (err == APM_OK)
        *ret_parent = column_hash(result, 0, 0);
    PQclear(result);
    return err;
}

enum apm_err ledger_scan_epoch_after(struct ledger_scan *scan, uint64_t epoch,
                                     uint8_t ret_proof[EPOCH_PROOF_BYTES_MAX], size_t *ret_size,
                                     struct ledger_error *ret_error)
{
    PGresult *result = run(scan, epoch_sql, epoch);
    enum apm_err err = has_row(scan, result, ret_error);
    struct span proof = err == APM_OK ? column(result, 0, 0) : span_of(NULL, 0);
    if (proof.data != NULL && proof.size <= EPOCH_PROOF_BYTES_MAX) {
        memcpy(ret_proof, proof.data, proof.size);
        *ret_size = proof.size;
    }
    PQclear(result);
    return err;
}

/* The answer is one number. */
static enum apm_err ask_height(struct ledger_scan *scan, PGresult *result, uint64_t *ret_height,
                               struct ledger_error *error)
{
    bool ok = PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1;
    if (ok)
        *ret_height = column_u64(result, 0, 0);
    enum apm_err err = ok ? APM_OK : refuse(scan, result, error);
    PQclear(result);
    return err;
}

enum apm_err ledger_scan_tip_height(struct ledger_scan *scan, uint64_t *ret_height,
                                    struct ledger_error *ret_error)
{
    return ask_height(scan, run(scan, tip_sql, 0), ret_height, ret_error);
}

enum apm_err ledger_scan_whole_height(struct ledger_scan *scan, uint64_t *ret_height,
                                      struct ledger_error *ret_error)
{
    static const char sql[] = "SELECT count(*) FROM (SELECT height, row_number() OVER (ORDER BY"
                              " height) AS place FROM block_v1) AS b WHERE height = place";
    return ask_height(scan, run(scan, sql, 0), ret_height, ret_error);
}

enum apm_err ledger_scan_proven_below(struct ledger_scan *scan, uint64_t height,
                                      uint64_t *ret_height, struct ledger_error *ret_error)
{
    return ask_height(scan, run(scan, proven_sql, height), ret_height, ret_error);
}
