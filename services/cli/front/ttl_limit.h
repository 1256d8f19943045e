/*
 * ttl_limit - gives a new capability the limit of --lease-ttl-max.
 *
 * The released events of grants have no such field, so an amendment follows the grant in its
 * bundle. Each event has its own outcome. So ttl_check.h reads the capabilities first.
 */
#ifndef APM2_CLI_TTL_LIMIT_H
#define APM2_CLI_TTL_LIMIT_H

#include <jansson.h>

#include "services/cli/line/say.h"

/* The value of --lease-ttl-max; 0 without that option. */
[[nodiscard]] enum apm_err ttl_limit_read(const struct invocation *invocation, uint64_t *ret_ms,
                                          struct command_error *ret_error);

/* The grant was applied, but the amendment had this outcome. Returns the exit code. */
int ttl_limit_report_failure(const struct invocation *invocation, uint8_t outcome);

#endif
