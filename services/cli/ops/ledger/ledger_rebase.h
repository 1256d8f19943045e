/*
 * ledger_rebase - has a node's running consensus store its newest certified state as the base.
 */
#ifndef APM2_CLI_LEDGER_REBASE_H
#define APM2_CLI_LEDGER_REBASE_H

#include "services/cli/ops/base/target.h"

/* The target names the node. `ret_base`: the height of the new base. */
[[nodiscard]] enum apm_err ledger_rebase(const struct target *target, uint64_t *ret_base,
                                         struct command_error *ret_error);

#endif
