/*
 * host_setup - from an installed package to a node that only lacks its genesis.
 *
 * Settings, keys, database and schema. What is there already is used, so that an interrupted setup
 * is repeated; a host that is another node already is refused.
 */
#ifndef APM2_CLI_HOST_SETUP_H
#define APM2_CLI_HOST_SETUP_H

#include "common/platform/keys/card.h"
#include "services/cli/line/say.h"

/* `id`: nullptr = --id, or a question at a terminal. Address and database as the options say. */
[[nodiscard]] enum apm_err host_setup(const struct invocation *invocation, const char *id,
                                      struct card *ret_card, struct command_error *ret_error);

/* The invocation about the node of this host, whatever other cluster is the current one. */
struct invocation host_invocation(const struct invocation *invocation);

#endif
