/*
 * dev_create - the files of a new development cluster, and their removal.
 *
 *   <dir>/apm2-dev.lock (dev_claim.h) cluster.json genesis.json operator.pem t0/t0-I.pem
 *         apm2d.{lock,sock,notify,log} callers/
 *   <dir>/nI/apm2.yaml conf.d/ keys/ run/ log/ data/ pg/ pgsock/
 *
 * cluster.json is written last: without it the directory holds no cluster, and what a
 * failed or interrupted creation left is removed by the next one.
 */
#ifndef APM2_CLI_DEV_CREATE_H
#define APM2_CLI_DEV_CREATE_H

#include "services/cli/ops/cluster/programs.h"
#include "services/cli/ops/dev/genesis_plan.h"

struct dev_plan {
    const char *dir;
    const char *net;    /* "127.0.10" */
    const char *domain; /* of the names on the cards; nullptr: they have the numbers */
    uint32_t n_nodes;
    bool is_joint; /* kernel's root is T0's, so there is no operator.pem */
    struct genesis_choices parameters;
};

[[nodiscard]] enum apm_err dev_create(const struct dev_plan *plan, const struct programs *programs,
                                      struct cluster *ret_cluster, struct command_error *ret_error);

/* True when a cluster was finished there, or has run: what is lost by removing it. */
bool dev_holds_data(const char *dir);

/* Removes what dev_create makes, and nothing else, from a directory that dev_claim gave us.
 * Refuses one that holds something else besides. */
[[nodiscard]] enum apm_err dev_remove(const char *dir, struct command_error *ret_error);

/* The files of one more node, which is no validator yet; cluster.json then names it. */
[[nodiscard]] enum apm_err dev_add_node(struct cluster *cluster, const struct programs *programs,
                                        struct command_error *ret_error);
[[nodiscard]] enum apm_err dev_remove_node(const struct cluster_node *node,
                                           struct command_error *ret_error);

#endif
