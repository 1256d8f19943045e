/*
 * approving - adds an approval to a proposal that exists, on the board or in a file.
 */
#ifndef APM2_CLI_APPROVING_H
#define APM2_CLI_APPROVING_H

#include "services/cli/ops/governance/decide.h"

/* As board_find. REJECTED: it is void or withdrawn. */
[[nodiscard]] enum apm_err approving_find(const struct board *board, const char *id,
                                          const struct notice **ret_notice,
                                          struct command_error *ret_error);
/* Signs with the T0 keys of the terms, or else with the validator's. Goes on as decide_go_on. */
[[nodiscard]] enum apm_err approving_add(const struct target *target,
                                         const struct decide_terms *terms,
                                         struct proposal *proposal,
                                         struct command_error *ret_error);

/* Signs the proposal that was read from `path`, and replaces that file. It needs no cluster. */
[[nodiscard]] enum apm_err approving_sign_file(struct proposal *proposal, const char *path,
                                               const char *key_file,
                                               struct command_error *ret_error);

#endif
