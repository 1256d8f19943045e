/*
 * job_watch - what the wrapper, the keeper and the guard of `lease hold` all do: end the job in
 * time.
 *
 * Each is an ancestor of the job and a child subreaper, so no process of the job can leave its
 * tree, and each applies the same verdict (hold_times.h). One running watcher is therefore enough.
 * The job is over only when its last process has been reaped, so a process that cannot be killed
 * keeps the lease.
 */
#ifndef APM2_CLI_JOB_WATCH_H
#define APM2_CLI_JOB_WATCH_H

#include <time.h>

#include "services/cli/ops/lease/hold_board.h"
#include "services/cli/ops/lease/inherited.h"
#include "services/cli/ops/lease/process_tree.h"

struct job_watch {
    /* Set by the wrapper, and inherited by the other two. */
    const struct hold_task *task;
    struct hold_board *board;
    struct inherited inherited;
    int signals;  /* a signalfd, which gives each process its own signals */
    int lifeline; /* a pipe that only the wrapper can write; -1 in the wrapper, and once it died */

    enum watcher_role role;
    timer_t timer;
    struct pid_list strangers; /* children from before the caller's exec: not part of the job */
    uint64_t next_ms;
    sigset_t heard; /* the signals of the last turn */
    bool is_wrapper_dead;
    int leader_change; /* a stop or continuation in the last turn, as from waitpid; or STATUS_NONE
                        */
};

/* Makes this process a watcher. False, with errno: it has no timer. */
bool job_watch_begin(struct job_watch *watch, enum watcher_role role);

/* Waits for news, for `fd` (-1: none) or until `until_ms`. Then reaps children, and signals the job
 * if that is due. */
void job_watch_turn(struct job_watch *watch, int fd, uint64_t until_ms);

/* Has this descendant been reaped, or never been started? */
bool job_watch_is_gone(const struct job_watch *watch, enum watcher_role role);

/* To the job's processes in this process group; 0: to all of them. */
void job_watch_signal(const struct job_watch *watch, pid_t group, int number);

#endif
