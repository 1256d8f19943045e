#include "common/platform/ledger/query/ledger_withhold.h"

#include <string.h>

#define LOCK_NOT_AVAILABLE "55P03"

/* It waits for ranges that are being read, which takes a moment. */
static const char take_sql[] =
    "SET lock_timeout = '5s'; SELECT pg_advisory_lock(" LEDGER_WITHHOLD_LOCK ")";

static enum apm_err run(struct db_console *console, const char *sql, struct ledger_error *error)
{
    PGresult *result = db_console_run(console, sql);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    struct error_detail why;
    enum apm_err err = APM_OK;

    if (state != nullptr && strcmp(state, LOCK_NOT_AVAILABLE) == 0) {
        err = ledger_fail(error, APM_ERR_BUSY, "this node is being repaired already");
        error->cause = LEDGER_CAUSE_REPAIR_RUNS;
    } else if (PQresultStatus(result) != PGRES_TUPLES_OK) {
        err = db_console_error(console, result, &why);
        (void)ledger_fail(error, err, "database: %s", why.text);
    }
    PQclear(result);
    return err;
}

enum apm_err ledger_withhold_open(const struct db_console_setup *setup,
                                  struct db_console **ret_console, struct ledger_error *ret_error)
{
    struct error_detail why;
    enum apm_err err = db_console_open(setup, ret_console, &why);

    return err == APM_OK ? run(*ret_console, take_sql, ret_error)
                         : ledger_fail(ret_error, err, "database: %s", why.text);
}

/* The lock lasts as long as the connection, and a console never connects again. */
enum apm_err ledger_withhold_confirm(struct db_console *console, struct ledger_error *ret_error)
{
    return run(console, "SELECT 1", ret_error);
}
