#include "common/platform/ledger/scan/ledger_measure.h"

/* Of one statement, so that none holds a snapshot for long. */
constexpr unsigned BLOCKS_AT_A_TIME = 16384;
/* A statement sizes all its blocks, even if the first few have the bytes that are looked for. */
constexpr unsigned BLOCKS_AT_FIRST = 1024;

static const struct db_statement sum_bytes = {
    .sql = "SELECT max(height), sum(bytes)::bigint FROM (SELECT height, bytes,"
           " sum(bytes) OVER (ORDER BY height) AS total"
           " FROM (SELECT height, " LEDGER_BLOCK_BYTES_SQL " AS bytes FROM block_v1"
           " WHERE height > $1::bigint AND height <= $2::bigint) AS sized) AS summed"
           " WHERE total - bytes < $3::bigint"};

/* The newest anchor that is old enough, and the height below the next anchor. */
static const struct db_statement bracket = {
    .sql =
        "SELECT low, coalesce((SELECT min(height) - 1 FROM ledger_anchor WHERE height > low),"
        " (SELECT max(height) FROM committed), low)"
        " FROM (SELECT coalesce(max(height), $1::bigint) AS low FROM ledger_anchor a"
        " WHERE height > $1::bigint"
        " AND (SELECT time_ms FROM committed c WHERE c.height = a.height) <= $2::bigint) AS old"};
static const struct db_statement is_old = {
    .sql = "SELECT count(*) FROM committed WHERE height = $1::bigint AND time_ms <= $2::bigint"};

static const struct db_statement file_bytes = {
    .sql = "SELECT sum(pg_total_relation_size(name::regclass))::bigint"
           " FROM unnest('{block,committed,segment,bundle_index,ledger_anchor,name_index}'"
           " ::text[]) AS name"};

enum apm_err ledger_measure_extend(struct db_console *console, uint64_t last, uint64_t bytes,
                                   struct ledger_extent *extent, struct ledger_error *ret_error)
{
    uint64_t n_blocks = BLOCKS_AT_FIRST;

    while (extent->last < last && extent->bytes < bytes) {
        uint64_t end = last - extent->last < n_blocks ? last : extent->last + n_blocks;
        uint64_t found[2];
        enum apm_err err =
            ledger_console_numbers(console,
                                   DB_QUERY(&sum_bytes, db_u64(extent->last), db_u64(end),
                                            db_limit(bytes - extent->bytes)),
                                   N_ELEMENTS(found), found, ret_error);
        if (err != APM_OK)
            return err;
        extent->bytes += found[1];
        extent->last = extent->bytes < bytes ? end : found[0];
        n_blocks *= n_blocks < BLOCKS_AT_A_TIME ? 2 : 1;
    }
    return APM_OK;
}

/* The anchors are all looked at, so blocks that a wrong clock dated in the future hold back no
 * more than the stretch between two of them. Within a stretch the search halves. */
enum apm_err ledger_measure_age(struct db_console *console, uint64_t floor, uint64_t time_ms,
                                uint64_t *ret_height, struct ledger_error *ret_error)
{
    uint64_t ends[2] = {0};
    enum apm_err err =
        ledger_console_numbers(console, DB_QUERY(&bracket, db_u64(floor), db_limit(time_ms)),
                               N_ELEMENTS(ends), ends, ret_error);
    uint64_t low = ends[0], high = ends[1];

    while (err == APM_OK && low < high) {
        uint64_t middle = high - (high - low) / 2, n_old = 0;
        err = ledger_console_numbers(console, DB_QUERY(&is_old, db_u64(middle), db_limit(time_ms)),
                                     1, &n_old, ret_error);
        if (n_old > 0)
            low = middle;
        else
            high = middle - 1;
    }
    if (err == APM_OK)
        *ret_height = low;
    return err;
}

enum apm_err ledger_measure_files(struct db_console *console, uint64_t *ret_bytes,
                                  struct ledger_error *ret_error)
{
    return ledger_console_numbers(console, (struct db_query){.statement = &file_bytes}, 1,
                                  ret_bytes, ret_error);
}
