/*
 * ledger_console - statements on a blocking connection, whose failures become a ledger_error.
 */
#ifndef APM2_LEDGER_CONSOLE_H
#define APM2_LEDGER_CONSOLE_H

#include "common/platform/db/db_console.h"
#include "common/platform/ledger/base/ledger_error.h"

[[nodiscard]] enum apm_err ledger_console_open(const struct db_console_setup *setup,
                                               struct db_console **ret_console,
                                               struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_console_reopen(const struct db_console_setup *setup,
                                                 struct db_console **console,
                                                 struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_console_do(struct db_console *console, const char *sql,
                                             struct ledger_error *ret_error);
/* As db_console_query. */
[[nodiscard]] enum apm_err ledger_console_ask(struct db_console *console, struct db_query query,
                                              struct db_rows **ret_rows,
                                              struct ledger_error *ret_error);
/* The first columns of the first row, which are bigints. Zeros if there is no row. */
[[nodiscard]] enum apm_err ledger_console_numbers(struct db_console *console, struct db_query query,
                                                  uint32_t n, uint64_t *ret_numbers,
                                                  struct ledger_error *ret_error);
/* `ret_n`: the rows that the statement changed. */
[[nodiscard]] enum apm_err ledger_console_change(struct db_console *console, struct db_query query,
                                                 uint64_t *ret_n, struct ledger_error *ret_error);

#endif
