/*
 * host_setup - from an installed package to a node that only lacks its genesis.
 *
 * Settings, keys, database and schema. What is there already is used, so that an interrupted setup
 * is repeated; a host that is another node already is refused.
 */
#ifndef APM2_CLI_HOST_SETUP_H
#define APM2_CLI_HOST_SETUP_H

#include "common/platform/keys/card.h"
#include "services/cli/ops/base/target.h"
#include "services/cli/ops/keys/new_passphrase.h"

#define HOST_ANSWER_BYTES 512u

struct host_request {
    const char *id, *address; /* nullptr: it is asked for */
    const char *db; /* a connection string; nullptr: as in the settings, or the local server */
    struct key_protection protection;
    /* Returns `answer` or `fallback`. nullptr: there is nobody to ask. */
    const char *(*ask)(const char *what, const char *fallback, char answer[HOST_ANSWER_BYTES]);
};

[[nodiscard]] enum apm_err host_setup(const struct target *target,
                                      const struct host_request *request, struct card *ret_card,
                                      struct command_error *ret_error);

/* The target for the node of this host, whatever other cluster is the current one. */
struct target host_target(const struct target *target);

#endif
