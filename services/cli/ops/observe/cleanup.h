/*
 * cleanup - removes values by prefix and by age, page by page.
 */
#ifndef APM2_CLI_CLEANUP_H
#define APM2_CLI_CLEANUP_H

#include "services/cli/ops/observe/observer.h"

/* The caller sets the first three members, and zeroes the rest. */
struct cleanup {
    struct apm2_cleanup options; /* only `all`, `dry_run` and `older_than_ms` */
    void (*list)(const struct cleanup *self,
                 const json_t *values); /* gets each page of a dry run */
    void *context;

    uint64_t n_removed, n_listed, n_newer;
    uint64_t progress_ms; /* when it was last told */
    bool has_progress;
};

/* After a failure, the observer's `after` says how far it has come. */
[[nodiscard]] enum apm_err cleanup_run(struct observer *observer, struct cleanup *self);

/* "removed 3 of 10 values" */
struct cleanup_counts {
    char text[80];
};
struct cleanup_counts cleanup_counts(const struct cleanup *self);

#endif
