/*
 * ttl_check - refuses a grant with --lease-ttl-max that would be left without its limit, or whose
 * amendment would change a capability that exists.
 */
#ifndef APM2_CLI_TTL_CHECK_H
#define APM2_CLI_TTL_CHECK_H

#include "services/cli/submit/ttl_limit.h"

/* A ttl_limit_check. */
enum apm_err ttl_check_grant(const struct target *target, uint64_t limit_ms, const uint8_t *signer,
                             const json_t *grant, json_t **ret_amendment,
                             struct command_error *ret_error);

#endif
