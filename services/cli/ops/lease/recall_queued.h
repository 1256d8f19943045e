/*
 * recall_queued - a recall in a cluster whose bundles have only one event.
 *
 * A release followed by an issue would leave the resource free in between. Instead, the replacement
 * takes the first place in the resource's queue. The block that releases the lease then grants the
 * replacement, and a claim extends it to the whole ttl.
 */
#ifndef APM2_CLI_RECALL_QUEUED_H
#define APM2_CLI_RECALL_QUEUED_H

#include "services/cli/ops/lease/lease_call.h"

/* Consumes the replacement's payload, and leaves the call as recall_submit does. REJECTED: the
 * first place is not available, and the lease stays. */
[[nodiscard]] enum apm_err recall_queued_submit(struct lease_call *call, json_t *replacement,
                                                struct command_error *ret_error);

#endif
