/*
 * ledger_arrival - a ledger that an operator put into a node's data directory, as in
 * `cp /backup/ledger.db $APM2_DATA_DIR/ledger.db`.
 *
 * Looked for before the node's services start, and when one comes while they run; apm2d then stops
 * consensus if it is of use. One that is still being copied is waited for. Once it was taken in or
 * refused it has another name, so that the next start does not look at it again.
 */
#ifndef APM2_CLI_LEDGER_ARRIVAL_H
#define APM2_CLI_LEDGER_ARRIVAL_H

#include <limits.h>

#include "common/platform/conf/conf_value.h"
#include "common/platform/db/db_console.h"
#include "common/platform/ledger/backup/ledger_import.h"

struct ledger_arrival {
    bool is_there;
    bool is_waiting;            /* of use, but consensus is running */
    char text[PATH_MAX + 1400]; /* what became of it, for people */
};

struct ledger_arrival ledger_arrival_take(const struct conf *conf,
                                          const struct db_console_setup *database);

/* ledger_import, which also leaves LEDGER_PROOF_NAME in the data directory. */
[[nodiscard]] enum apm_err ledger_arrival_import(const char *data_dir,
                                                 const struct ledger_import *plan,
                                                 struct ledger_import_report *ret_report,
                                                 struct ledger_error *ret_error);

#endif
