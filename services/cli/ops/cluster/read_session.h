/*
 * read_session - a session of the client library for a command that only reads.
 */
#ifndef APM2_CLI_READ_SESSION_H
#define APM2_CLI_READ_SESSION_H

#include "services/cli/ops/cluster/cluster.h"
#include "services/libapm2/apm2_command.h"

/* For a read that the validators refuse. The usual hint for DENIED is about files. */
#define READ_SESSION_DENIED_HINT "name a key that may read the namespace, with --key or APM2_KEY"

struct read_session {
    struct apm2_cluster *chain;
    struct apm2_session *session; /* nullptr: it is not open */
    char *local_socket;
};

/* Do the options ask for one node's word? USAGE: they contradict each other. */
[[nodiscard]] enum apm_err read_wants_one_node(const struct target *target, bool *ret_wants_one,
                                               struct command_error *ret_error);

/* It begins with the node of --node. `key` nullptr: the cluster's actor key is read. */
[[nodiscard]] enum apm_err read_session_open(const struct target *target,
                                             const struct cluster *cluster,
                                             const struct apm2_key *key,
                                             struct read_session *ret_session,
                                             struct command_error *ret_error);
/* The same, but with --node, --stale or --trust-node the session takes one node's word. A node on
 * this host then needs no key. */
[[nodiscard]] enum apm_err read_session_open_as_asked(const struct target *target,
                                                      const struct cluster *cluster,
                                                      struct read_session *ret_session,
                                                      struct command_error *ret_error);
/* Names the nodes that have contradicted the others. One that is not open is fine. */
void read_session_close(struct read_session *session);

#endif
