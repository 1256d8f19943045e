/*
 * cleanup - `apm2 observe remove` by prefix and by age: it removes page by page, and shows
 * progress.
 */
#ifndef APM2_OBSERVE_CLEANUP_H
#define APM2_OBSERVE_CLEANUP_H

#include "services/cli/line/command.h"

/* Returns the exit code. */
int cleanup_run(const struct invocation *invocation);

#endif
