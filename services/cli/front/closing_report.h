/*
 * closing_report - prints what has to be done before the move to RULES_CLOSED_READS.
 */
#ifndef APM2_CLI_CLOSING_REPORT_H
#define APM2_CLI_CLOSING_REPORT_H

#include "services/cli/line/say.h"

/* Lists the keys of closing_survey on stderr, each with its command, and returns their number. With
 * --json it does nothing. */
size_t closing_print(const struct invocation *invocation, uint64_t next_rules);

#endif
