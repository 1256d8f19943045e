/*
 * caller_read - reads the keys and leases of a move from a caller, confirmed by f + 1 validators.
 */
#ifndef APM2_CALLER_READ_H
#define APM2_CALLER_READ_H

#include "common/pure/etcd/etcd_name.h"
#include "services/cli/ops/etcd/move.h"

/* A move_reader. */
[[nodiscard]] enum apm_err caller_read(struct move *move, const struct move_snapshot *known,
                                       struct move_snapshot *snapshot,
                                       struct command_error *ret_error);

/* The object that is an import's mark. Like the compacted revision, it sorts before all keys. */
struct etcd_name caller_read_mark_name(const struct move *move);

/* Asks the cluster as the caller, and consumes `args`. nullptr: it has failed. */
json_t *caller_read_ask(const struct move *move, const char *verb, json_t *args,
                        struct command_error *ret_error);

#endif
