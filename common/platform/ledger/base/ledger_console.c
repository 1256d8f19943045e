#include "common/platform/ledger/base/ledger_console.h"

static enum apm_err explained(enum apm_err err, const struct error_detail *why,
                              struct ledger_error *error)
{
    return err == APM_OK ? APM_OK : ledger_fail(error, err, "database: %s", why->text);
}

enum apm_err ledger_console_open(const struct db_console_setup *setup,
                                 struct db_console **ret_console, struct ledger_error *ret_error)
{
    struct error_detail why;
    return explained(db_console_open(setup, ret_console, &why), &why, ret_error);
}

enum apm_err ledger_console_reopen(const struct db_console_setup *setup,
                                   struct db_console **console, struct ledger_error *ret_error)
{
    struct error_detail why;
    return explained(db_console_reopen(setup, console, &why), &why, ret_error);
}

enum apm_err ledger_console_do(struct db_console *console, const char *sql,
                               struct ledger_error *ret_error)
{
    struct error_detail why;
    return explained(db_console_do(console, sql, &why), &why, ret_error);
}

enum apm_err ledger_console_ask(struct db_console *console, struct db_query query,
                                struct db_rows **ret_rows, struct ledger_error *ret_error)
{
    struct error_detail why;
    return explained(db_console_query(console, &query, ret_rows, &why), &why, ret_error);
}

enum apm_err ledger_console_numbers(struct db_console *console, struct db_query query, uint32_t n,
                                    uint64_t *ret_numbers, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(console, query, &rows, ret_error);

    for (uint32_t i = 0; i < n && err == APM_OK; i++)
        ret_numbers[i] = db_rows_n(rows) > 0 ? db_get_u64(rows, 0, i) : 0;
    db_console_free_rows(&rows);
    return err;
}

enum apm_err ledger_console_change(struct db_console *console, struct db_query query,
                                   uint64_t *ret_n, struct ledger_error *ret_error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(console, query, &rows, ret_error);

    if (err == APM_OK)
        *ret_n = db_rows_changed(rows);
    db_console_free_rows(&rows);
    return err;
}
