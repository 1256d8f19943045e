/*
 * verify_height - whether a node's database reaches the height that it should have.
 */
#ifndef APM2_CLI_VERIFY_HEIGHT_H
#define APM2_CLI_VERIFY_HEIGHT_H

#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/error.h"

struct verify_height {
    const struct cluster_node *node;
    const struct db_console_setup *database;
    uint64_t wanted;
    uint64_t patience_ms; /* for the next block, once consensus has loaded those that are there */
};

/* Waits until the database has the wanted block, or gets no further. `ret_height`: its newest. */
[[nodiscard]] enum apm_err verify_height_await(const struct verify_height *plan,
                                               uint64_t *ret_height,
                                               struct command_error *ret_error);

/* Waits briefly until the database has the blocks that consensus has executed, so that a scan
 * sees what was just acknowledged. Fails only with TIMED_OUT: the scan reports other faults.
 * `ret_executed`: the height that it waited for, perhaps in vain; 0 if consensus does not answer.
 */
[[nodiscard]] enum apm_err verify_height_await_executed(const struct cluster_node *node,
                                                        const struct db_console_setup *database,
                                                        uint64_t *ret_executed,
                                                        struct command_error *ret_error);

/* Returns the cluster's height as the node knows it, after waiting briefly for those blocks.
 * UINT64_MAX: consensus does not answer, or hears no quorum. */
uint64_t verify_height_await_cluster(const struct cluster_node *node,
                                     const struct db_console_setup *database);

/* A ledger that lost its end verifies: only a consensus that runs knows that there was more.
 * CORRUPT with a finding. `ret_height`: how far consensus is, 0 if it does not answer. */
[[nodiscard]] enum apm_err verify_height(const struct cluster_node *node,
                                         const struct db_console_setup *database,
                                         struct verify_finding *ret_finding, uint64_t *ret_height,
                                         struct command_error *ret_error);

#endif
