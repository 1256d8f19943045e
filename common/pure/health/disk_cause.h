/*
 * disk_cause - what is wrong with a disk, and whether a silent signer or its disk is at fault.
 *
 * The services and `apm2 doctor` share these decisions.
 */
#ifndef APM2_DISK_CAUSE_H
#define APM2_DISK_CAUSE_H

#include <stdint.h>

/* A small write that takes longer hangs. A disk that is merely busy is faster. */
#define DISK_HANGS_MS 8000u

enum disk_cause {
    DISK_CAUSE_NONE,
    DISK_CAUSE_HANGS,
    DISK_CAUSE_READ_ONLY,
    DISK_CAUSE_FULL,
    DISK_CAUSE_FAILS,
    DISK_CAUSE_END,
};

/* How a node uses a folder. */
enum disk_role {
    DISK_OF_FILES,
    DISK_OF_SOCKETS, /* it needs next to no room */
    /* Another program writes there, such as a backup job, and this one's sandbox may forbid it. */
    DISK_OF_ANOTHER,
    /* Nothing is written there, as in PostgreSQL's folder: the server itself says when it waits. */
    DISK_UNWRITTEN,
};

enum disk_write {
    DISK_WRITE_UNTRIED, /* or not allowed, or the folder is missing: no fault of the disk */
    DISK_WRITE_DONE,
    DISK_WRITE_NO_SPACE,
    DISK_WRITE_READ_ONLY,
    DISK_WRITE_FAILED,
};

/* What an attempt to write in a folder has found. */
struct disk_trial {
    enum disk_write write;
    bool is_seen; /* its file system has told how much room it has */
    bool is_full;
    bool is_read_only_for_all; /* and not only in this process's view of the mounts */
    uint64_t free_bytes;
    uint64_t measured; /* for the caller: see disk_watch.h */
};

/* `waited_ms` is the age of the trial under way, or 0. */
enum disk_cause disk_diagnose(enum disk_role role, const struct disk_trial *last,
                              uint64_t waited_ms);

enum signer_cause {
    SIGNER_CAUSE_UNKNOWN, /* as yet */
    SIGNER_CAUSE_DISK,
    SIGNER_CAUSE_ITSELF,
};

struct signer_silence {
    uint64_t silent_ms;      /* since the request that it has not answered */
    enum disk_cause disk;    /* of the folder with its record */
    uint64_t trial_age_ms;   /* since the last finished trial of that folder began */
    uint64_t trial_waits_ms; /* the age of the one under way, or 0 */
};

/* The signer syncs its record before each answer, so its silence may be its disk's. */
enum signer_cause signer_diagnose(const struct signer_silence *silence);

#endif
