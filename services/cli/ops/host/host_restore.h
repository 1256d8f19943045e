/*
 * host_restore - from a host, a backup and genesis to a node that waits for T0's recovery.
 *
 * What is there already is used, so that an interrupted restore can be repeated.
 */
#ifndef APM2_CLI_HOST_RESTORE_H
#define APM2_CLI_HOST_RESTORE_H

#include <limits.h>

#include "services/cli/ops/base/target.h"
#include "services/cli/ops/host/host_setup.h"

struct restore_request {
    const char *genesis; /* a file */
    const char *backup;  /* nullptr: the ledger in the node's database stays */
    struct host_request host;
};

struct restored {
    struct card card;
    char card_path[PATH_MAX];
    uint64_t height;
    uint64_t time_ms; /* of the backup */
};

/* The node is the one that the target names, or else this host's. */
[[nodiscard]] enum apm_err host_restore(const struct target *target,
                                        const struct restore_request *request,
                                        struct restored *ret_restored,
                                        struct command_error *ret_error);

#endif
