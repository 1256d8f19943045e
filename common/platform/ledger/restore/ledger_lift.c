#include "common/platform/ledger/restore/ledger_lift.h"

#include <stdlib.h>

#include "common/platform/ledger/verify/verify_floor.h"
#include "common/platform/os/mem.h"

/* Of the table: its view hides the base while the row of its block is damaged. */
static const struct db_statement get_base = {.sql = "SELECT height FROM state_base"};
static const struct db_statement get_anchors = {
    .sql = "SELECT anchor FROM ledger_anchor WHERE height >= $1::bigint AND height <= $2::bigint"
           " ORDER BY height LIMIT 16"};

struct lift {
    struct ledger_restore *restore;
    const struct genesis *genesis;
    uint64_t base;
    struct anchor floor; /* that was tried last; height 0: none */
    struct ledger_error *error;
};

static enum apm_err ask(struct lift *lift, struct db_query query, struct db_rows **ret_rows)
{
    struct ledger_scan *scan = ledger_restore_read(lift->restore);
    enum apm_err err = ledger_scan_ask(scan, query, ret_rows, lift->error);

    ledger_scan_close(&scan);
    return err;
}

static enum apm_err give_up(struct lift *lift)
{
    return ledger_fail(lift->error, APM_ERR_NOT_FOUND,
                       "no floor up to the saved state at block %llu leaves an intact ledger",
                       (unsigned long long)lift->base);
}

/* The lowest anchor from this height on that has not been tried. */
static enum apm_err try_next(struct lift *lift, uint64_t height)
{
    const uint64_t from = height > lift->floor.height ? height : lift->floor.height + 1;
    struct db_rows *rows = nullptr;
    enum apm_err err =
        ask(lift, DB_QUERY(&get_anchors, db_limit(from), db_limit(lift->base)), &rows);
    bool is_found = false;

    for (uint32_t i = 0; err == APM_OK && !is_found && i < db_rows_n(rows); i++)
        is_found = anchor_decode(db_get_bytes(rows, i, 0), &lift->floor) &&
                   lift->floor.height >= from && lift->floor.height <= lift->base;
    db_console_free_rows(&rows);
    if (err != APM_OK)
        return err;
    return is_found ? ledger_restore_floor(lift->restore, &lift->floor, lift->error)
                    : give_up(lift);
}

static enum apm_err lift_until_intact(struct lift *lift)
{
    for (;;) {
        struct ledger_scan *scan = ledger_restore_read(lift->restore);
        const struct verify_plan plan = {.genesis = lift->genesis, .scan = scan};
        struct verify_totals totals;
        struct verify_finding finding;
        enum apm_err err = verify_chain(&plan, &totals, &finding, lift->error);

        ledger_scan_close(&scan);
        if (err != APM_ERR_CORRUPT || finding.table == nullptr)
            return err;
        /* A damaged floor may claim any height, and its copy among the anchors is the lowest. */
        const bool is_floor = verify_finding_is_of(&finding, VERIFY_TABLE_FLOOR);
        if (!is_floor &&
            (finding.height > lift->base || verify_finding_is_of(&finding, VERIFY_TABLE_BASE)))
            return APM_OK;
        err = verify_finding_is_of(&finding, "epoch_proof")
                  ? give_up(lift)
                  : try_next(lift, is_floor ? 0 : finding.height);
        if (err != APM_OK)
            return err;
    }
}

enum apm_err ledger_lift(struct ledger_restore *restore, const struct genesis *genesis,
                         uint64_t *ret_floor, struct ledger_error *ret_error)
{
    struct lift *lift = mem_new(1, sizeof(*lift));
    struct db_rows *rows = nullptr;

    lift->restore = restore;
    lift->genesis = genesis;
    lift->error = ret_error;
    enum apm_err err = ask(lift, (struct db_query){.statement = &get_base}, &rows);
    if (err == APM_OK && db_rows_n(rows) == 1)
        lift->base = db_get_u64(rows, 0, 0);
    db_console_free_rows(&rows);
    if (err == APM_OK)
        err = lift->base > 0 ? lift_until_intact(lift) : give_up(lift);
    if (err == APM_OK)
        *ret_floor = lift->floor.height;
    free(lift);
    return err;
}
