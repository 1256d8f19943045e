/*
 * checkup - runs the checks of doctor.h on a node of this host.
 */
#ifndef APM2_CLI_CHECKUP_H
#define APM2_CLI_CHECKUP_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

struct checkup {
    json_t *findings; /* as in struct doctor; the caller releases them */
    bool is_bad;      /* one of them keeps the node from its work */
};

/* All checks. */
[[nodiscard]] enum apm_err checkup_node(const struct target *target, struct checkup *ret_checkup,
                                        struct command_error *ret_error);

/* Only those that make sense for a node that may have no genesis yet. */
struct checkup checkup_new_host(const struct cluster_node *node, const struct conf *conf);

#endif
