/*
 * rewind - what happens if block time goes back to the validators' clocks (CLOCK 6).
 *
 * The plan also lists what stays as it is: capabilities and approvals, whose ends only their givers
 * can judge. The rewind itself is a change of the parameters.
 */
#ifndef APM2_CLI_REWIND_H
#define APM2_CLI_REWIND_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* ret_plan: a new reference, as `governance rewind-time --dry-run --json` prints it. */
[[nodiscard]] enum apm_err rewind_plan(const struct target *target, json_t **ret_plan,
                                       struct command_error *ret_error);
bool rewind_is_needed(const json_t *plan);

#endif
