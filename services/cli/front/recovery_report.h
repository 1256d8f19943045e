/*
 * recovery_report - a recovery for people and programs.
 */
#ifndef APM2_CLI_RECOVERY_REPORT_H
#define APM2_CLI_RECOVERY_REPORT_H

#include "services/cli/ops/governance/recovery.h"
#include "services/cli/line/say.h"

/* What it says, and what will be lost. */
void recovery_describe(const struct recovery_plan *plan);
/* The same, who has signed, and what to type next. `file` holds it. */
void recovery_report(const struct invocation *invocation, const struct recovery_plan *plan,
                     const char *file);
/* Once it is in force. */
void recovery_report_done(const struct invocation *invocation, const struct recovery_plan *plan);

#endif
