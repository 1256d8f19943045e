/*
 * move_export - moves a caller's keys into an etcd. The caller itself is only read.
 */
#ifndef APM2_CLI_MOVE_EXPORT_H
#define APM2_CLI_MOVE_EXPORT_H

#include "services/cli/ops/etcd/move.h"

#define EXPORT_RAISING                                                                             \
    "save a snapshot of etcd, and restore it with `etcdutl snapshot restore --bump-revision %llu " \
    "--mark-compacted`"
struct export_result {
    uint64_t bump;      /* by which etcd's revisions have to be raised first; 0: they are above */
    uint64_t compacted; /* as etcd_write_find_compaction */
    uint64_t left_ms;   /* of the leases */
};

/* What stands in its way is in the move's obstacles, and is no error. Close the move in any case.
 */
[[nodiscard]] enum apm_err move_export(struct move *move, struct export_result *ret_result,
                                       struct command_error *ret_error);

#endif
