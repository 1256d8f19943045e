/*
 * lease_command - `lease issue`, `lease renew` and `lease release`.
 */
#ifndef APM2_CLI_LEASE_COMMAND_H
#define APM2_CLI_LEASE_COMMAND_H

#include "common/pure/event/event.h"
#include "services/cli/line/say.h"

/* Consumes the payload. Returns the exit code. */
int lease_command(const struct invocation *invocation, enum event_type type,
                  struct json_t *payload);

#endif
