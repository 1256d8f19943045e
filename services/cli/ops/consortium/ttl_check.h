/*
 * ttl_check - checks a grant with --lease-ttl-max before it is submitted.
 *
 * Such a grant takes two events: the grant itself, and an amendment that sets the limit. Either
 * could be rejected alone. So the check refuses a grant that would be left without its limit, and
 * one whose amendment would change a capability that already exists.
 */
#ifndef APM2_CLI_TTL_CHECK_H
#define APM2_CLI_TTL_CHECK_H

#include <jansson.h>

#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/target.h"

/* Checks the payload `grant`, which `signer` is to sign. *ret_amendment is the payload of the
 * amendment that sets the limit, as a new reference. */
enum apm_err ttl_check_grant(const struct target *target, uint64_t limit_ms, const uint8_t *signer,
                             const json_t *grant, json_t **ret_amendment,
                             struct command_error *ret_error);

#endif
