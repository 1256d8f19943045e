/*
 * decide - from a change that somebody asks for to the event that makes it.
 *
 * Whatever is approved is made known to all nodes. The command that brings the last approval also
 * submits the event.
 */
#ifndef APM2_CLI_DECIDE_H
#define APM2_CLI_DECIDE_H

#include "services/cli/ops/governance/board_client.h"
#include "services/cli/line/say.h"

/* Proposes the change, signs it with the keys of --approve-with and goes on as below. `payload`
 * lacks expiry and approvals, and is consumed. With --wait it returns when the change is in force.
 * Returns the exit code; `ret_is_made` says whether it is in force. */
int decide_propose(const struct invocation *invocation, const char *type, json_t *payload,
                   bool *ret_is_made);

/* The same for an assignment, as in "room=512MiB": the next change of the parameters. */
int decide_parameter(const struct invocation *invocation, const char *assignment);

/* The board's open proposal of this change with its approvals, or else a new one that stays open
 * for --ttl or a week. Under RULES_VOIDING it is bound to the T0 keys. The board needs its chain,
 * electors and voids. `event` is {type, payload}, and gets the expiry. */
[[nodiscard]] enum apm_err decide_draft(const struct invocation *invocation,
                                        const struct board *board, json_t *event,
                                        struct proposal **ret_proposal,
                                        struct command_error *ret_error);

/* REJECTED with the reason, unless the proposal's void_cause is APPLIED. */
[[nodiscard]] enum apm_err decide_check_void(const struct proposal *proposal,
                                             struct command_error *ret_error);

/* Signs with the T0 keys of --approve-with: its own value, and the arguments from `first` on. */
[[nodiscard]] enum apm_err decide_approve_with(const struct invocation *invocation, uint32_t first,
                                               struct proposal *proposal,
                                               struct command_error *ret_error);

/* Publishes the proposal and adds what others approve at the same moment; submits the event if it
 * is approved, and else says what is missing. Every change comes this way, so here one is refused
 * that would leave no quorum of working validators. Returns the exit code. */
int decide_go_on(const struct invocation *invocation, struct proposal *proposal);
/* The same, and waits for the change as decide_propose does. */
int decide_finish(const struct invocation *invocation, struct proposal *proposal,
                  bool *ret_is_made);

#endif
