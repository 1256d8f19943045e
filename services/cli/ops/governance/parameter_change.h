/*
 * parameter_change - proposes the next change of the parameters, such as "room=512MiB".
 */
#ifndef APM2_CLI_PARAMETER_CHANGE_H
#define APM2_CLI_PARAMETER_CHANGE_H

#include "services/cli/ops/governance/decide.h"

/* USAGE unless `governance set-parameter` takes this assignment. */
[[nodiscard]] enum apm_err parameter_change_check(const char *assignment,
                                                  struct command_error *error);

/* Refuses what the cluster would reject, and goes on as decide_propose. */
[[nodiscard]] enum apm_err parameter_change_propose(const struct target *target,
                                                    const struct decide_terms *terms,
                                                    const char *assignment,
                                                    struct command_error *ret_error);

#endif
