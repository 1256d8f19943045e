/*
 * ledger_pages - damage below the rows: pages of a node's tables and indexes that PostgreSQL
 * cannot read, as after a flipped bit on the disk, and indexes that it reads but that are wrong.
 *
 * The server refuses every statement that meets such a page, DELETE included. Salvaging leaves
 * rows that are missing instead, which verify-chain names and peers or a backup replace.
 *
 * Consensus may run meanwhile. It blocks, so it is not for a service's loop.
 */
#ifndef APM2_LEDGER_PAGES_H
#define APM2_LEDGER_PAGES_H

#include "common/platform/ledger/scan/ledger_scan.h"

/* Reads every table that this user may read, and compares its indexes with it. DB_DAMAGED names the
 * table. */
[[nodiscard]] enum apm_err ledger_pages_check(const struct db_console_setup *setup,
                                              struct ledger_error *ret_error);

/* Makes the indexes of each damaged table anew and, if that is not enough, the table with all rows
 * that can still be read. One transaction a table, which needs room for two more copies of it.
 * DB_DAMAGED: intact rows might be lost, or rows that nothing replaces; that table stays. */
[[nodiscard]] enum apm_err ledger_pages_salvage(const struct db_console_setup *setup,
                                                struct ledger_error *ret_error);

#endif
