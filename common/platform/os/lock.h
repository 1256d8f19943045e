/*
 * lock - one process per run directory or data directory, by flock(2).
 *
 * The kernel drops the lock when the process dies, however it dies. A forked child
 * holds it too, until it execs, ends or calls lock_release on its copy.
 */
#ifndef APM2_LOCK_H
#define APM2_LOCK_H

#include "common/pure/base/err.h"

#include <sys/types.h>

struct lock {
    int fd; /* -1: not held */
};

/* Creates the file if need be and writes our process id into it. APM_ERR_FENCED:
 * somebody else holds it; `*ret_holder` (may be nullptr) is then their process id, 0
 * if unknown. */
[[nodiscard]] enum apm_err lock_take(const char *path, struct lock *ret_lock, pid_t *ret_holder);

/* The file was removed, and its directory probably with it: nobody can reach this process by path
 * any more, and another one may take a lock of the same name. */
bool lock_is_gone(const struct lock *lock);

void lock_release(struct lock *lock);

/* By any process. It takes a free lock for an instant, so a taker has to try more than once. */
bool lock_is_held(const char *path);

#endif
