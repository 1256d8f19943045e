/*
 * lease_submit - `lease issue`, `renew` and `release`: one event about one grant.
 *
 * A grant is remembered for the commands that follow (grant_memory.h), also when its outcome was
 * not heard of in time: its id is known from the bundle. A lease that no such command got may be in
 * use: without --now, others get its resource only when its holder has stopped (recall.h).
 */
#ifndef APM2_CLI_LEASE_SUBMIT_H
#define APM2_CLI_LEASE_SUBMIT_H

#include "services/cli/lease/lease_call.h"
#include "services/cli/line/say.h"

/* Submits the event about the resource invocation->args[0]; says what became of it; returns the
 * exit code. Consumes the payload. */
int lease_submit(const struct invocation *invocation, enum event_type type, json_t *payload);

#endif
