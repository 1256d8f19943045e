/*
 * ledger_withhold - while this is open, the node's anti-entropy shows no blocks to other nodes.
 *
 * A repair opens it before it asks who else has its blocks, and closes it after they are removed.
 * So of two repairs at a time, at most one counts on the copies of the other. It is a lock in the
 * database, and ends with this process. It blocks, so it is not for a service's loop.
 */
#ifndef APM2_LEDGER_WITHHOLD_H
#define APM2_LEDGER_WITHHOLD_H

#include "common/platform/db/db_console.h"
#include "common/platform/db/db_schema.h"
#include "common/platform/ledger/base/ledger_error.h"

/* The advisory lock "apm2 rep". While a repair holds it, the node shows no blocks to others. */
#define LEDGER_WITHHOLD_LOCK DB_SCHEMA_LOCK("7021791843231360368")

/* BUSY: another repair of this node has it. The caller closes the console, whatever came of it. */
[[nodiscard]] enum apm_err ledger_withhold_open(const struct db_console_setup *setup,
                                                struct db_console **ret_console,
                                                struct ledger_error *ret_error);
/* Whether it has held all the time. */
[[nodiscard]] enum apm_err ledger_withhold_confirm(struct db_console *console,
                                                   struct ledger_error *ret_error);

#endif
