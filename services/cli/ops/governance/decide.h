/*
 * decide - from a change that somebody asks for to the event that makes it.
 *
 * Whatever is approved is made known to all nodes. Whoever brings the last approval also submits
 * the event.
 */
#ifndef APM2_CLI_DECIDE_H
#define APM2_CLI_DECIDE_H

#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/decision.h"

#define PROPOSAL_OF_OTHER_CLUSTER "the proposal is for another cluster: choose it with --cluster"

/* Drafts the change, signs it, and goes on as decide_finish. `payload` lacks expiry and approvals,
 * and is consumed. */
[[nodiscard]] enum apm_err decide_propose(const struct target *target,
                                          const struct decide_terms *terms, const char *type,
                                          json_t *payload, struct command_error *ret_error);

/* The board's open proposal of this change with its approvals, or else a new one. Under
 * RULES_VOIDING it is bound to the T0 keys. The board needs its chain, electors and voids. `event`
 * is {type, payload}, and gets the expiry. */
[[nodiscard]] enum apm_err decide_draft(const struct decide_terms *terms, const struct board *board,
                                        json_t *event, struct proposal **ret_proposal,
                                        struct command_error *ret_error);

/* REJECTED with the reason, unless the proposal's void_cause is APPLIED. */
[[nodiscard]] enum apm_err decide_check_void(const struct proposal *proposal,
                                             struct command_error *ret_error);

/* With these T0 keys. */
[[nodiscard]] enum apm_err decide_sign(struct proposal *proposal, struct word_list key_files,
                                       struct command_error *ret_error);
/* Writes the file that signers get. It refuses to replace one. */
[[nodiscard]] enum apm_err decide_save(const struct proposal *proposal, const char *path,
                                       struct command_error *ret_error);

/* Publishes the proposal, adds what others approve at the same moment, and submits the event if it
 * is approved. Every change comes this way, so here one is refused that would leave no quorum of
 * working validators. */
[[nodiscard]] enum apm_err decide_go_on(const struct target *target,
                                        const struct decide_terms *terms, struct proposal *proposal,
                                        struct command_error *ret_error);
/* The same, and if decide_waits is true, it returns only when the change is in force. */
[[nodiscard]] enum apm_err decide_finish(const struct target *target,
                                         const struct decide_terms *terms,
                                         struct proposal *proposal,
                                         struct command_error *ret_error);
bool decide_waits(const struct decide_terms *terms, const struct proposal *proposal);

#endif
