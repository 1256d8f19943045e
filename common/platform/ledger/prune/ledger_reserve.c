#include "common/platform/ledger/prune/ledger_reserve.h"

#include "common/platform/ledger/scan/ledger_measure.h"
#include "common/pure/base/limits.h"

#define PAGE_BYTES (8u * KIB)
/* Beside the state: an eighth of the ledger, within these bounds. */
#define MARGIN_LEAST (4u * MIB)
#define MARGIN_MOST (128u * MIB)

static const struct db_statement measure = {.sql = "SELECT pg_relation_size('disk_reserve')"};
/* A row has 119 hashes of 64 bytes. To save time, the rows repeat after 2 MiB, which is more than a
 * file system compresses in one piece. */
static const struct db_statement grow = {
    .sql = "INSERT INTO disk_reserve SELECT '', substr("
           "(SELECT string_agg(sha512(float8send(random())), '') "
           "FROM generate_series(1, 119 * least($1::bigint, 256))), "
           "(i % 256 * 7616 + 1)::int, 7616) FROM generate_series(0, $1::bigint - 1) AS i"};
static const struct db_statement release = {.sql = "TRUNCATE disk_reserve"};

enum apm_err ledger_reserve_fill(struct db_console *console, uint64_t state_bytes,
                                 uint64_t free_bytes, struct ledger_error *ret_error)
{
    uint64_t held = 0, ledger = 0;
    enum apm_err err = ledger_measure_files(console, &ledger, ret_error);

    if (err == APM_OK)
        err = ledger_console_numbers(console, (struct db_query){.statement = &measure}, 1, &held,
                                     ret_error);
    const uint64_t wanted =
        state_bytes + (ledger / 8 < MARGIN_LEAST ? MARGIN_LEAST : min_u64(ledger / 8, MARGIN_MOST));
    if (err != APM_OK || held + PAGE_BYTES > wanted)
        return err;
    if (wanted - held > free_bytes / 2)
        return ledger_fail(ret_error, APM_ERR_BUSY, "the disk has too little space for a reserve");
    return ledger_console_ask(console, DB_QUERY(&grow, db_u64((wanted - held) / PAGE_BYTES)),
                              nullptr, ret_error);
}

/* A dump holds a lock on the table until it ends. */
enum apm_err ledger_reserve_release(struct db_console *console, struct ledger_error *ret_error)
{
    enum apm_err err = ledger_console_do(console, "SET lock_timeout = '10s'", ret_error);

    return err == APM_OK ? ledger_console_ask(console, (struct db_query){.statement = &release},
                                              nullptr, ret_error)
                         : err;
}
