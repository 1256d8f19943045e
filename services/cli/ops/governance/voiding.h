/*
 * voiding - takes a proposal back.
 */
#ifndef APM2_CLI_VOIDING_H
#define APM2_CLI_VOIDING_H

#include "services/cli/ops/governance/decide.h"

/* Proposes that T0 makes it void. `what` is the proposal's id or file, or the file of a recovery.
 * It also works on a host without a node, from a file or a whole id. With `output`, the void is
 * only written to that file. */
[[nodiscard]] enum apm_err voiding_propose(const struct target *target,
                                           const struct decide_terms *terms, const char *what,
                                           const char *output, struct command_error *ret_error);

/* Only takes it off the board. A signed copy can still take effect. */
[[nodiscard]] enum apm_err voiding_unlist(const struct target *target, const char *what,
                                          struct command_error *ret_error);

#endif
