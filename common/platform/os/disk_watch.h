/*
 * disk_watch - tries one folder's disk every few seconds, without blocking the loop.
 *
 * Each trial has a thread of its own, and the next begins only after it has ended. So a disk that
 * hangs costs one thread, and does not hide the state of another folder.
 *
 * Embedded. All zero: it watches nothing. It needs a turn about once a second, and has no
 * descriptor or deadline.
 */
#ifndef APM2_DISK_WATCH_H
#define APM2_DISK_WATCH_H

#include "common/pure/health/disk_cause.h"

struct disk_watch {
    char *folder; /* nullptr: none */
    enum disk_role role;
    /* The owner may set it. It runs on the thread after each trial, and gives `measured`. */
    uint64_t (*measure)(const char *path);
    char *measured_path; /* for `measure`, and freed with the watch; nullptr: the folder */

    struct blocking_call *call;
    struct disk_job *job;
    uint64_t began_ms;  /* of the newest trial */
    uint64_t turned_ms; /* the last turn */
    uint64_t waited_ms; /* for the trial under way, without the time in which the loop stood */
    uint64_t last_ms;   /* when the last finished one began */
    struct disk_trial last;
};

/* Starts anew unless it watches that folder already. "": none. */
void disk_watch_set(struct disk_watch *watch, const char *folder, enum disk_role role);
void disk_watch_release(struct disk_watch *watch);
/* `is_suspect`: there is a reason to try more often. */
void disk_watch_turn(struct disk_watch *watch, bool is_suspect, uint64_t now_ms);
enum disk_cause disk_watch_cause(const struct disk_watch *watch);

#endif
