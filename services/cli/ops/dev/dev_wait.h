/*
 * dev_wait - waits until the nodes of a development cluster are healthy, or stopped.
 */
#ifndef APM2_CLI_DEV_WAIT_H
#define APM2_CLI_DEV_WAIT_H

#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* Until every node that should run is healthy and all have the same height. Gives up early when
 * the supervisor has given up on a process. */
[[nodiscard]] enum apm_err dev_wait_healthy(const struct cluster *cluster, uint64_t timeout_ms,
                                            struct command_error *ret_error);

/* Until all services of one node are ready. It need not be a validator. */
[[nodiscard]] enum apm_err dev_wait_started(const struct cluster *cluster, uint32_t index,
                                            uint64_t timeout_ms, struct command_error *ret_error);

/* Until the named nodes (all for an empty list) have no process; with all, until the supervisor
 * has ended, too. */
[[nodiscard]] enum apm_err dev_wait_down(const char *dir, struct word_list names,
                                         uint64_t timeout_ms, struct command_error *ret_error);

#endif
