/*
 * proposal_report - a proposal for people and programs: what it changes, who approved it, and what
 * to type next.
 */
#ifndef APM2_CLI_PROPOSAL_REPORT_H
#define APM2_CLI_PROPOSAL_REPORT_H

#include "common/platform/governance/change.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/line/say.h"

/* `file`: where it stands on a machine without the cluster; nullptr: all nodes know it. */
void proposal_report(const struct invocation *invocation, const struct proposal *proposal,
                     const char *file);
/* The same with what only the nodes know of it. */
void proposal_report_notice(const struct invocation *invocation, const struct board *board,
                            const struct notice *notice, const char *file);
/* Only what to type next. */
void proposal_report_next(const struct proposal *proposal, const char *file);
/* Before a signature: shows a joint root's acts to a person at a terminal, and asks. */
[[nodiscard]] enum apm_err proposal_review(const struct invocation *invocation,
                                           const struct proposal *proposal,
                                           struct command_error *ret_error);
/* Warns on stderr if it replaces the card of another validator than the one that proposed it. */
void proposal_report_author(const struct notice *notice);
/* It is void, or enough have approved it and nobody has brought it to the cluster: the last
 * may have been interrupted. `refusal`: the outcome that it would have. */
void proposal_report_stuck(const struct proposal *proposal, uint8_t refusal);
/* One of past_changes_read. */
void proposal_report_past(const json_t *change);

#endif
