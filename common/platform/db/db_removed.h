/*
 * db_removed - what somebody has removed from that which the migrations made.
 *
 * Rows that only have to exist can be put back. A dropped table is only named, because the node's
 * other tables depend on what it held. These functions block, so they are not for a service's loop.
 */
#ifndef APM2_DB_REMOVED_H
#define APM2_DB_REMOVED_H

#include "common/platform/db/db_console.h"

/* Are there tables of a node, but no record of their migrations? */
bool db_removed_migrations(struct db_console *console);

/* True if a table or view of an applied migration is gone. The detail names the first. */
bool db_removed_table(struct db_console *console, struct error_detail *ret_detail);

/* The first table that lacks a row which a migration has inserted, or nullptr. */
const char *db_removed_row(struct db_console *console);
/* Puts all such rows back. It needs the newest schema. */
[[nodiscard]] enum apm_err db_removed_put_back(struct db_console *console,
                                               struct error_detail *ret_detail);

#endif
