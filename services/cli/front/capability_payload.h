/*
 * capability_payload - the payloads of grants, delegations and amendments, from a command's
 * options.
 */
#ifndef APM2_CLI_CAPABILITY_PAYLOAD_H
#define APM2_CLI_CAPABILITY_PAYLOAD_H

#include <jansson.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/submit/actor_key.h"

/* capability_id, subject, rights, and what else was asked for. ret_payload: a new
 * reference. */
[[nodiscard]] enum apm_err capability_payload(const struct invocation *invocation,
                                              json_t **ret_payload, struct grantee *ret_grantee,
                                              struct command_error *ret_error);

/* Only what --right, --ttl, --leases-max and --actors-max say. */
[[nodiscard]] enum apm_err capability_terms(const struct invocation *invocation,
                                            json_t **ret_payload, struct command_error *ret_error);

/* The payload of a CapabilityAmended for the capability `id`, with those options, --prefix and
 * --lease-ttl-max. An empty prefix or a --ttl of zero resets that term. */
[[nodiscard]] enum apm_err capability_amendment(const struct invocation *invocation, const char *id,
                                                json_t **ret_payload,
                                                struct command_error *ret_error);
/* Lists this field in the payload's `reset`, once. */
void capability_reset(json_t *payload, const char *field);

#endif
