/*
 * submit_event - writes one event, or a few in one bundle, and explains what became of them.
 */
#ifndef APM2_CLI_SUBMIT_EVENT_H
#define APM2_CLI_SUBMIT_EVENT_H

#include <jansson.h>

#include "services/cli/ops/submit/submitter.h"

/* {type, namespace, payload} in the target's namespace. Consumes the payload. */
json_t *submit_event_json(const struct target *target, const char *type, json_t *payload);

/* Sends the events of a JSON array as one bundle, under the target's request id. Consumes them. It
 * fails only if it cannot begin. The batch, all zero at first, is the caller's to release. */
[[nodiscard]] enum apm_err submit_events(const struct submitter *submitter, json_t *events,
                                         struct batch *batch, struct command_error *ret_error);
/* OK if the batch's first event, which has this type, was applied. `about` needs no code. */
[[nodiscard]] enum apm_err batch_explain(const struct submitter *submitter, const char *type,
                                         const struct batch *batch, struct rejection about,
                                         struct command_error *ret_error);
/* With a request id, tells until when a repeat changes nothing, or that this was one. */
void submit_tell_request(const struct submitter *submitter, const struct batch *batch);

/* The two below need a submitter that is connected. */

/* One step of an operation: an event without a request id, which fails unless it is applied.
 * Consumes the payload. */
[[nodiscard]] enum apm_err submit_event(struct submitter *submitter, const char *type,
                                        json_t *payload, struct command_error *ret_error);
/* Waits for a write that the library has begun, and closes the call. If the call is nullptr, `why`
 * says why it could not begin. `name` is the object that it concerns, or nullptr. */
[[nodiscard]] enum apm_err submitter_await(struct submitter *submitter, struct apm2_call *call,
                                           struct apm2_error_detail *why, const char *name,
                                           struct command_error *ret_error);

#endif
