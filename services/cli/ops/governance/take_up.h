/*
 * take_up - a node of this host goes on with other key files, once a change of them is in force.
 */
#ifndef APM2_CLI_TAKE_UP_H
#define APM2_CLI_TAKE_UP_H

#include "services/cli/ops/cluster/cluster.h"

struct take_up {
    const char *id, *key_file;
    bool stays_plain; /* even if the node's present keys are encrypted */
    bool is_forced;   /* even if the node's signer has another key */
};

/* Puts copies of the files of `key_file` beside those of the node, which takes them up by itself.
 * For a node of another host it says what to type there. */
[[nodiscard]] enum apm_err take_up_later(const struct target *target, const struct take_up *request,
                                         struct command_error *ret_error);

/* For a node that could not do so by itself. `key_file` as above, or nullptr: they lie there
 * already. Restarts the services that use them. May be repeated. */
[[nodiscard]] enum apm_err take_up_now(const struct target *target, const struct take_up *request,
                                       struct command_error *ret_error);

/* Of a node of this host: the services that use its keys and card. */
[[nodiscard]] enum apm_err take_up_restart(const struct cluster *cluster, const char *id,
                                           struct command_error *ret_error);

/* The node takes part, as it sees that itself. */
bool take_up_is_done(const struct cluster_node *node);

#endif
