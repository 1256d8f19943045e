/*
 * ttl_check - checks a request to grant a capability with --lease-ttl-max, before it is
 * submitted.
 *
 * The request takes two events: the grant itself, and an amendment that sets the limit on its
 * leases' ttl. The validators could reject either and apply the other. So the check refuses the
 * request if the new capability would be left without its limit, or if the amendment would
 * change an existing capability with the same id.
 */
#ifndef APM2_CLI_TTL_CHECK_H
#define APM2_CLI_TTL_CHECK_H

#include <jansson.h>

#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/target.h"
#include "services/cli/ops/submit/submitter.h"

/* Checks the JSON payload `grant`, which `signer` is to sign, with the ttl limit
 * `limit_ms`. On success, *ret_amendment is the payload of the amendment, as a new reference. */
enum apm_err ttl_check_grant(const struct submitter *signer, uint64_t limit_ms, const json_t *grant,
                             json_t **ret_amendment, struct command_error *ret_error);

#endif
