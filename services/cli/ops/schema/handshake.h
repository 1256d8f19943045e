/*
 * handshake - renews a node's table of schemas, and compares its ledgers and schemas with a peer's.
 */
#ifndef APM2_CLI_HANDSHAKE_H
#define APM2_CLI_HANDSHAKE_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

struct handshake {
    struct target target; /* names the node */
    struct cluster cluster;
    const char *node;
    char peer[ID_BYTES_MAX + 1];
    uint64_t n_in_force, n_stored, n_new, n_copied;

    /* The verdict so far. Each comparison can only make it worse. */
    const char *word;
    int code; /* the command's exit code */
    char text[512];
    char next[256]; /* a command; may be empty */
};

/* `peer` is as for peer_name_choose(). A difference is a verdict, and no error. */
[[nodiscard]] enum apm_err handshake_run(const struct target *target, const char *peer,
                                         struct handshake *ret_handshake,
                                         struct command_error *ret_error);

#endif
