/*
 * hold_task - what `lease hold` was asked to do.
 */
#ifndef APM2_CLI_HOLD_TASK_H
#define APM2_CLI_HOLD_TASK_H

#include "services/cli/ops/base/target.h"

/* With less, there is no time to renew and to end the command. */
#define HOLD_TTL_MIN_MS 1000u

struct hold_task {
    const struct target *target;
    const char *resource;
    char *const *program; /* the job's command, which ends with nullptr */
    const char *holder;
    uint64_t ttl_ms; /* the default gives way to a lower limit of the key */
    bool has_own_ttl;
    bool waits; /* until the resource is free */
    uint64_t wait_max_ms;
    uint64_t at_least_ms; /* the lease stays for this long after the job's start */
    bool has_conflict_exit_code;
    int conflict_exit_code;
    bool tells_waiting; /* each holder that it waits for is named */
    bool reports_loss;  /* at the end, for a program, which does not hear the notes about it */
    /* Several processes hold the lease and watch the job. Whichever meets a failure reports it
     * here, and gets the exit code. */
    int (*report)(const void *context, const struct command_error *error);
    const void *context;
    int (*report_not_run)(int exit_code, const char *why); /* in the job's own process */
};

#endif
