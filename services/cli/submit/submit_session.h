/*
 * submit_session - what every submitting command opens: cluster, chain, key, limits.
 */
#ifndef APM2_CLI_SUBMIT_SESSION_H
#define APM2_CLI_SUBMIT_SESSION_H

#include <jansson.h>

#include "services/cli/line/say.h"
#include "services/cli/submit/submitter.h"

struct submit_session {
    struct submitter_plan plan;
};

[[nodiscard]] enum apm_err submit_session_open(const struct target *target,
                                               struct submit_session *ret_session,
                                               struct command_error *ret_error);
[[nodiscard]] enum apm_err submit_session_open_on(const struct target *target,
                                                  struct session_terms terms,
                                                  struct submit_session *ret_session,
                                                  struct command_error *ret_error);

/* The events of a JSON array, as one bundle through an open session, and what became of it.
 * Consumes them. The batch, all zero at first, is the caller's to release. */
[[nodiscard]] enum apm_err submit_events(const struct submit_session *session, json_t *events,
                                         struct batch *batch, struct command_error *ret_error);
/* {type, namespace, payload} as --namespace says. Consumes the payload. */
json_t *submit_event_json(const struct target *target, const char *type, json_t *payload);

/* Prints what became of it; returns the exit code. */
int submit_report_event(const struct invocation *invocation, const char *type,
                        const struct submit_session *session, const struct batch *batch);

/* With --request-id: until when a repeat changes nothing, or that this was one. */
void submit_say_request(const struct invocation *invocation, const struct submit_session *session,
                        const struct batch *batch);

/* Submits one event of this type and payload in --namespace; prints what became of
 * it; returns the exit code. Consumes the payload. */
int submit_one_event(const struct invocation *invocation, const char *type, json_t *payload);
/* The same in a session that is open. */
int submit_one_event_in(const struct invocation *invocation, const struct submit_session *session,
                        const char *type, json_t *payload);

#endif
