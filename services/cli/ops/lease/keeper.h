/*
 * keeper - the watcher of `lease hold` that has the lease (kept_lease.h).
 *
 * It offers the lease to the wrapper, keeps it until the job is over, and then releases it. It has
 * a session of its own, so that it survives whatever happens to the caller's process group.
 */
#ifndef APM2_CLI_KEEPER_H
#define APM2_CLI_KEEPER_H

#include "services/cli/ops/lease/job_watch.h"

/* In a new child of the wrapper. Starts the guard. */
[[noreturn]] void keeper_run(struct job_watch *watch, struct kept_lease *lease);

#endif
