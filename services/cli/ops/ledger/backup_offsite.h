/*
 * backup_offsite - hands the node's newest backup to backup_command, and notes the result for the
 * node.
 */
#ifndef APM2_CLI_BACKUP_OFFSITE_H
#define APM2_CLI_BACKUP_OFFSITE_H

#include <limits.h>

#include "services/cli/ops/base/target.h"

struct backup_offsite {
    char path[PATH_MAX];          /* of the backup */
    char name[ID_BYTES_MAX + 32]; /* of the copy; "": nothing was copied */
};

/* With `is_only_new`, a backup that has been copied already, or a missing backup_command, is no
 * failure. */
[[nodiscard]] enum apm_err backup_offsite_copy(const struct target *target, bool is_only_new,
                                               struct backup_offsite *ret_copy,
                                               struct command_error *ret_error);

#endif
