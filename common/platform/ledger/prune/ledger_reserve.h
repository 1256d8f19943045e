/*
 * ledger_reserve - room in the database that is given up when its disk is full.
 *
 * Pruning has to store a state and a floor before it may delete a row, and a vacuum needs some
 * pages too. The reserve is a table, so it lies on the right disk wherever the server runs.
 */
#ifndef APM2_LEDGER_RESERVE_H
#define APM2_LEDGER_RESERVE_H

#include "common/platform/ledger/base/ledger_console.h"

/* Grows it to fit a state of this size. BUSY: that would take more than half of `free_bytes`, so
 * the caller should try again later. */
[[nodiscard]] enum apm_err ledger_reserve_fill(struct db_console *console, uint64_t state_bytes,
                                               uint64_t free_bytes, struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_reserve_release(struct db_console *console,
                                                  struct ledger_error *ret_error);

#endif
