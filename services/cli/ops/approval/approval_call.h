/*
 * approval_call - one call of the library about approvals, for a command.
 */
#ifndef APM2_CLI_APPROVAL_CALL_H
#define APM2_CLI_APPROVAL_CALL_H

#include "services/cli/ops/submit/submit_event.h"

/* The result of a call that is done, as a new reference, or its failure with a next step. */
[[nodiscard]] enum apm_err approval_result(const struct apm2_approval_task *task,
                                           const struct apm2_call *call, json_t **ret_json,
                                           struct command_error *ret_error);

/* Fills in the task's namespace and timeout from the submitter, and waits. */
[[nodiscard]] enum apm_err approval_call(const struct submitter *submitter,
                                         struct apm2_approval_task task, json_t **ret_json,
                                         struct command_error *ret_error);

/* One call in the caller's session, or in one that is opened for it. */
[[nodiscard]] enum apm_err approval_call_in(struct apm2_session *session,
                                            const struct apm2_approval_task *task,
                                            json_t **ret_json, struct command_error *error);
[[nodiscard]] enum apm_err approval_read(const struct target *target,
                                         struct apm2_approval_task task, json_t **ret_json,
                                         struct command_error *ret_error);

/* "pending: 1 of 2 approvals" */
struct approval_standing {
    char text[128];
};
struct approval_standing approval_standing(const json_t *approval);

#endif
