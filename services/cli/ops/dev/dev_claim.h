/*
 * dev_claim - a directory belongs to `apm2 dev up`, and to one at a time.
 *
 * The first thing it makes in an empty directory is CLUSTER_MARK, and nowhere else does it make
 * one. So whatever else lies beside a mark came after it, and may be removed; without a mark
 * nothing is. The mark is also the lock: a second `apm2 dev up` waits until the first has started
 * the cluster, and joins it.
 */
#ifndef APM2_CLI_DEV_CLAIM_H
#define APM2_CLI_DEV_CLAIM_H

#include "common/platform/os/lock.h"
#include "services/cli/ops/base/error.h"

/* Makes the directory if need be. USAGE: it holds files of somebody else, or its name cannot be
 * written into the settings of PostgreSQL. TIMED_OUT: another one is still at work. The caller
 * releases the lock. */
[[nodiscard]] enum apm_err dev_claim(const char *dir, uint64_t timeout_ms, struct lock *ret_lock,
                                     struct command_error *ret_error);

#endif
