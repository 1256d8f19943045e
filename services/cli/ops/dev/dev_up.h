/*
 * dev_up - creates a development cluster, starts it, or joins the one that runs.
 */
#ifndef APM2_CLI_DEV_UP_H
#define APM2_CLI_DEV_UP_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* What is given has to match a cluster that exists already. */
struct dev_up_request {
    uint32_t n_nodes;            /* 0: four */
    const char *net;             /* nullptr: 127.0.10 */
    const char *domain;          /* as in struct dev_plan */
    struct word_list parameters; /* of genesis, each as NAME=VALUE */
    bool is_joint;
    bool has_gateways;
    bool is_fresh; /* replaces what is there, after a confirmation */
};

struct dev_up {
    struct cluster cluster;
    bool is_new;
    bool is_current; /* commands mean it without --cluster */
};

/* Returns when all nodes are healthy. */
[[nodiscard]] enum apm_err dev_up(const struct target *target, const struct dev_up_request *request,
                                  struct dev_up *ret_up, struct command_error *ret_error);

#endif
