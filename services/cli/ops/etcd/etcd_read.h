/*
 * etcd_read - reads the keys and leases of a move from etcd.
 */
#ifndef APM2_ETCD_READ_H
#define APM2_ETCD_READ_H

#include "services/cli/ops/etcd/move.h"

/* A move_reader. */
[[nodiscard]] enum apm_err etcd_read(struct move *move, const struct move_snapshot *known,
                                     struct move_snapshot *snapshot,
                                     struct command_error *ret_error);

/* The key of an export's mark. It lies in the scope, where etcd's user has its rights. */
json_t *etcd_read_mark_key(const struct move *move);

/* Whether etcd is still at the revision at which the source's first page was read. */
bool etcd_read_is_unchanged(struct move *move, struct command_error *ret_error);

#endif
