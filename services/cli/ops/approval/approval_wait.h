/*
 * approval_wait - asks for an approval, has the library wait for the decision, and uses it.
 *
 * It outlasts outages. SIGINT, SIGTERM, SIGHUP, SIGQUIT and the end of the target's timeout
 * withdraw the request; with a request id, only the first and the last do. When it returns, the
 * session is closed and the signal mask is the caller's again.
 */
#ifndef APM2_CLI_APPROVAL_WAIT_H
#define APM2_CLI_APPROVAL_WAIT_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

struct approval_wish {
    const char *policy;
    const char *payload; /* a JSON object */
    uint64_t ttl_ms;     /* 0: the request expires as the policy says */
    const char *action;  /* a short name for what needs the approval, for messages */
    void (*on_asked)(const void *context, const json_t *request);
    const void *context;
};

struct approval_end {
    json_t *approval; /* a new reference; nullptr after a failure */
    int signal;       /* that has interrupted the wait, and that the caller has to obey; 0: none */
};

/* On success, this process alone has used the approval. `ret_end` is also set after a failure. */
[[nodiscard]] enum apm_err approval_wait(const struct target *target,
                                         const struct approval_wish *wish,
                                         struct approval_end *ret_end,
                                         struct command_error *ret_error);

#endif
