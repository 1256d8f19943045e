/*
 * proposal_report - a proposal for people and programs: what it changes, who approved it, and what
 * to type next.
 */
#ifndef APM2_CLI_PROPOSAL_REPORT_H
#define APM2_CLI_PROPOSAL_REPORT_H

#include "common/platform/governance/change.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/line/say.h"

#define PROPOSAL_OF_OTHER_CLUSTER "the proposal is for another cluster: choose it with --cluster"

/* `file`: where it stands on a machine without the cluster; nullptr: all nodes know it. */
void proposal_report(const struct invocation *invocation, const struct proposal *proposal,
                     const char *file);
/* The same with what only the nodes know of it. */
void proposal_report_notice(const struct invocation *invocation, const struct board *board,
                            const struct notice *notice, const char *file);
/* Writes the file that signers get. It refuses to replace one. */
[[nodiscard]] enum apm_err proposal_save(const struct proposal *proposal, const char *path,
                                         struct command_error *ret_error);
/* Only what to type next. */
void proposal_report_next(const struct proposal *proposal, const char *file);
/* Before a signature: shows a joint root's acts to a person at a terminal, and asks. */
[[nodiscard]] enum apm_err proposal_review(const struct invocation *invocation,
                                           const struct proposal *proposal,
                                           struct command_error *ret_error);
/* Warns on stderr if it replaces the card of another validator than the one that proposed it. */
void proposal_report_author(const struct notice *notice);
/* Before a change of the T0 keys: says on stderr what becomes of other proposals. */
void proposal_warn_of_open_ones(const struct target *target);
/* It is void, or enough have approved it and nobody has brought it to the cluster: the last
 * may have been interrupted. `refusal`: the outcome that it would have. */
void proposal_report_stuck(const struct proposal *proposal, uint8_t refusal);

#endif
