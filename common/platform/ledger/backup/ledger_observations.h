/*
 * ledger_observations - the observations in a backup: the anchored state, and the records after it.
 *
 * They follow the last block, as the messages that a peer would send. An import only hands them to
 * anti-entropy, which checks them against the ledger's anchor and the authors' signatures.
 */
#ifndef APM2_LEDGER_LEDGER_OBSERVATIONS_H
#define APM2_LEDGER_LEDGER_OBSERVATIONS_H

#include "common/platform/ledger/backup/ledger_import.h"

/* Writes nothing before the rules 4, so that released programs still read the file. */
[[nodiscard]] enum apm_err ledger_observations_dump(struct ledger_writer *writer,
                                                    const struct genesis *genesis,
                                                    struct ledger_scan *scan,
                                                    struct ledger_error *ret_error);
/* Of a file that has been accepted. */
[[nodiscard]] enum apm_err ledger_observations_import(const struct ledger_import *plan,
                                                      struct ledger_error *ret_error);

#endif
