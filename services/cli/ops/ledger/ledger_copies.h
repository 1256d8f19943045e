/*
 * ledger_copies - makes sure that other nodes have blocks intact before this node removes its own.
 *
 * The node's anti-entropy fetches and checks them, one range after the other (ledger_copy.h there).
 */
#ifndef APM2_CLI_LEDGER_COPIES_H
#define APM2_CLI_LEDGER_COPIES_H

#include "services/cli/ops/base/target.h"

/* All blocks from `from` to `to`, each with any other node. REJECTED: some are nowhere, and the
 * error says which, and what each node said. `ret_is_pruned`: one of them has pruned that block. */
[[nodiscard]] enum apm_err ledger_copies_check(const struct target *target, uint64_t from,
                                               uint64_t to, bool *ret_is_pruned,
                                               struct command_error *ret_error);

#endif
