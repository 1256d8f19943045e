/*
 * hold - runs a job while a lease is held.
 *
 * The job is the command and all its descendants. Three processes watch it (job_watch.h):
 *
 *   wrapper        the process that the caller started; reports, and ends as the command did
 *    └ keeper      in a session of its own; takes, renews and releases the lease (keeper.h)
 *       └ guard    starts the command and passes signals on (guard.h)
 *          └ job
 *
 * Wrapper, guard and job stay in the caller's process group, and nobody touches the terminal.
 * This file is the wrapper.
 */
#ifndef APM2_CLI_HOLD_H
#define APM2_CLI_HOLD_H

#include "services/cli/ops/lease/hold_task.h"

/* Returns the exit code, or dies of the signal that ended the command. */
int hold(const struct hold_task *task);

#endif
