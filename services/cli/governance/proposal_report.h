/*
 * proposal_report - a proposal for people and programs: what it changes, who approved it, and what
 * to type next.
 */
#ifndef APM2_CLI_PROPOSAL_REPORT_H
#define APM2_CLI_PROPOSAL_REPORT_H

#include "services/cli/governance/board.h"
#include "services/cli/line/say.h"

#define CHANGE_TEXT_BYTES 512u

/* "add n5 at 10.0.0.5" */
void change_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES]);

/* "2 of 3 T0 keys, or 1 of 3 validators" */
void support_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES]);

/* "open" */
const char *proposal_state_text(const struct board *board, const struct notice *notice);

/* `file`: where it stands on a machine without the cluster; NULL: all nodes know it. */
void proposal_report(const struct invocation *invocation, const struct proposal *proposal,
                     const char *file);
/* The same with what only the nodes know of it. */
void proposal_report_notice(const struct invocation *invocation, const struct board *board,
                            const struct notice *notice, const char *file);
/* Warns on stderr if it replaces the card of another validator than the one that proposed it. */
void proposal_report_author(const struct notice *notice);
/* Enough have approved it, and nobody has brought it to the cluster: the last may have been
 * interrupted. `refusal`: the outcome that it would have. */
void proposal_report_stuck(const struct proposal *proposal, uint8_t refusal);

#endif
