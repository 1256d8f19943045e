/*
 * etcd_write - writes the plan of an export into etcd.
 *
 * etcd cannot grant a lease for longer than its TTL. The keys are therefore written without their
 * leases, which are granted and attached at the very end, so that none runs out during the copy.
 */
#ifndef APM2_ETCD_WRITE_H
#define APM2_ETCD_WRITE_H

#include "services/cli/ops/etcd/move.h"

/* Adds to the obstacles what etcd would refuse: the user, the size of a request, or the space. It
 * changes no key. */
void etcd_write_check(struct move *move);
/* Keys share a revision only if their originals do. */
[[nodiscard]] enum apm_err etcd_write(struct move *move, struct command_error *ret_error);
/* The revision up to which etcd's history has to be compacted, or 0 if it is already. */
uint64_t etcd_write_find_compaction(struct move *move, struct command_error *ret_error);
/* Compacts, grants and attaches the leases, checks that etcd has all keys, and removes the mark.
 * The result is the time that each lease has left at least. */
[[nodiscard]] enum apm_err etcd_write_finish(struct move *move, uint64_t *ret_left_ms,
                                             struct command_error *ret_error);

#endif
