/*
 * approval_wait - for `approval run`: asks, waits for the decision, and uses the approval.
 *
 * It outlasts outages. SIGINT, SIGTERM, SIGHUP, SIGQUIT and the end of --timeout withdraw the
 * request; with --request-id, only the first and the last do. When it returns, the session is
 * closed and the signal mask is the caller's again.
 */
#ifndef APM2_CLI_APPROVAL_WAIT_H
#define APM2_CLI_APPROVAL_WAIT_H

#include <jansson.h>

#include "services/cli/line/say.h"

/* Consumes the payload. On success this process alone has used the approval, which is a new
 * reference. After one of those signals the process dies of it. */
[[nodiscard]] enum apm_err approval_wait(const struct invocation *invocation, json_t *payload,
                                         json_t **ret_approval, struct command_error *ret_error);

#endif
