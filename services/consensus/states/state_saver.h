/*
 * state_saver - writes the replica to a state file, in a child process.
 *
 * fork() gives the child a copy of the replica that no later block changes, and the node pauses
 * only for that call. The child has no descriptors of the node, dies with it, and runs at a low
 * priority. One child writes at a time. If a point comes meanwhile, its child waits, and gives way
 * to that of a later point: so the last point is always saved, however fast they come.
 *
 * Each child may come to hold as much memory as the replica.
 */
#ifndef APM2_STATE_SAVER_H
#define APM2_STATE_SAVER_H

#include <sys/types.h>

#include "services/consensus/replica/replica.h"

/* The name of the draft in the folder of states. */
#define STATE_SAVER_DRAFT "saving"

struct saver_child {
    pid_t pid; /* 0: there is none */
    uint64_t height;
    uint64_t began_ms;
    uint64_t pause_ms; /* for which the fork stopped the node */
};

/* All zero: idle. */
struct state_saver {
    struct saver_child writing, waiting;
    pid_t killed[4]; /* not reaped yet; 0: a free place */
};

/* Saves the replica as it is now. Call it from the process's main thread. An error is that of
 * fork(). */
[[nodiscard]] enum apm_err state_saver_begin(struct state_saver *saver,
                                             const struct replica *replica, const char *data_dir);

struct saver_result {
    uint64_t height;
    uint64_t took_ms, pause_ms;
    enum apm_err err; /* OK: the file is durable */
    int signal;       /* that ended the child; 0: none */
};

/* Does not block. Call it after SIGCHLD until it returns false; that call lets the next child
 * begin. */
bool state_saver_reap(struct state_saver *saver, struct saver_result *ret_result);

/* Kills the children without waiting for them. */
void state_saver_stop(struct state_saver *saver);

#endif
