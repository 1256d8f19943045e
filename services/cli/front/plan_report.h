/*
 * plan_report - shows a plan to its author: the acts, and what they would end if applied now.
 *
 * None of this goes into the proposal, because its signers read the acts themselves.
 */
#ifndef APM2_CLI_PLAN_REPORT_H
#define APM2_CLI_PLAN_REPORT_H

#include "services/cli/ops/consortium/plan.h"

/* Returns the report as a new reference. */
json_t *plan_json(const struct plan *plan);
/* It shortens long lists, and prints the warnings to standard error. */
void plan_print(const struct plan *plan);

#endif
