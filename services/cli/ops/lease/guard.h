/*
 * guard - the watcher of `lease hold` that is the command's parent.
 *
 * It starts the command, passes on the signals that only the wrapper received, and tells the
 * wrapper when the command stops. It never uses the network and never prints, so nothing can block
 * it. Its name is "lease-guard", so that it survives a kill of all processes named apm2.
 */
#ifndef APM2_CLI_GUARD_H
#define APM2_CLI_GUARD_H

#include "services/cli/ops/lease/job_watch.h"

/* In a new child of the keeper, which is still in the caller's process group. */
[[noreturn]] void guard_run(struct job_watch *watch);

#endif
