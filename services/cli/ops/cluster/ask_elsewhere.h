/*
 * ask_elsewhere - a question to a node on another host, over its client port.
 *
 * It is signed with the cluster's actor key; without one, only "account" is answered.
 */
#ifndef APM2_CLI_ASK_ELSEWHERE_H
#define APM2_CLI_ASK_ELSEWHERE_H

#include "services/cli/ops/cluster/ask.h"

/* `end_ms` is the user's deadline by clock_mono_ms, or CLOCK_NEVER. */
[[nodiscard]] enum apm_err ask_elsewhere(const struct cluster_node *node,
                                         const struct question *question, uint64_t end_ms,
                                         json_t **ret_body, struct command_error *ret_error);

#endif
