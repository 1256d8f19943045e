/*
 * approval_step - the step that an approval's task sends, as step_json.h has it.
 *
 * No I/O. Both functions return a new reference, or nullptr with the reason.
 */
#ifndef APM2_LIBAPM2_APPROVAL_STEP_H
#define APM2_LIBAPM2_APPROVAL_STEP_H

#include "services/libapm2/apm2_approval.h"
#include "services/libapm2/api/approval_view.h"

/* The step that makes a request. `view` has no object yet, and the task has a request id. */
json_t *approval_step_to_ask(const struct apm2_approval_task *task,
                             const struct approval_view *view, const struct key *requester,
                             struct apm2_error_detail *ret_detail);

/* A vote, a use or a withdrawal, which takes effect only on the content that `view` has. */
json_t *approval_step_on(const struct apm2_approval_task *task, const struct approval_view *view,
                         struct apm2_error_detail *ret_detail);

/* False: REVISION_MISMATCH, because the task names another digest than the object has. */
bool approval_step_check_digest(const struct apm2_approval_task *task,
                                const struct apm2_object *object,
                                struct apm2_error_detail *ret_detail);

#endif
