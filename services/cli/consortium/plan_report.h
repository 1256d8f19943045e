/*
 * plan_report - a plan for its author: the acts, and what they would end as things stand.
 *
 * None of this goes into the proposal, whose signers read the acts themselves.
 */
#ifndef APM2_CLI_PLAN_REPORT_H
#define APM2_CLI_PLAN_REPORT_H

#include "services/cli/consortium/plan.h"

/* A new reference. */
json_t *plan_json(const struct plan *plan);
/* Long lists are cut, and warnings go to standard error. */
void plan_print(const struct plan *plan);

#endif
