/*
 * known_members - the validators as this host knew them last, without asking anybody.
 */
#ifndef APM2_CLI_KNOWN_MEMBERS_H
#define APM2_CLI_KNOWN_MEMBERS_H

#include "common/platform/keys/membership.h"
#include "services/cli/ops/cluster/cluster.h"

struct known_members {
    struct genesis *genesis;
    struct membership_view view;
    char dir[CLUSTER_PATH_MAX]; /* a node's run directory, or else the folder of genesis */
};

/* Fails if genesis cannot be read. */
[[nodiscard]] enum apm_err known_members_read(const struct cluster *cluster,
                                              struct known_members **ret_known,
                                              struct command_error *ret_error);
void known_members_destroy(struct known_members **known);

#endif
