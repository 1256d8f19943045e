/*
 * backup_copy - how far a node's backups have left its host, by the setting backup_command.
 *
 * A backup is known by the time that its node has signed into it. All times are of the wall clock.
 */
#ifndef APM2_BACKUP_COPY_H
#define APM2_BACKUP_COPY_H

#include <stdint.h>

/* As in the alerts Apm2BackupOld and Apm2BackupCopyOverdue. */
#define BACKUP_OLD_MS (UINT64_C(48) * 3600 * 1000)

struct backup_copy {
    bool is_wanted;     /* the node has a command for it */
    bool has_failed;    /* the last attempt */
    uint64_t copied_ms; /* the backup that was copied last; 0: none was */
};

enum backup_copy_state {
    BACKUP_COPY_UNWANTED,
    BACKUP_COPY_DONE,    /* or there is no backup to copy */
    BACKUP_COPY_DUE,     /* the last copy is of another backup, but recent */
    BACKUP_COPY_OVERDUE, /* it is old too, or there is none */
    BACKUP_COPY_FAILED,
};

/* `made_ms`: the backup on the host; 0: there is no usable one. */
enum backup_copy_state backup_copy_judge(struct backup_copy copy, uint64_t made_ms,
                                         uint64_t now_ms);

#endif
