/*
 * import_check - what stands in the way of an import on our side: the caller's rights and quotas,
 * and the cluster's rules, limits and room.
 */
#ifndef APM2_IMPORT_CHECK_H
#define APM2_IMPORT_CHECK_H

#include "services/cli/ops/etcd/import_room.h"
#include "services/cli/ops/etcd/move.h"

/* Adds what it finds to the move's obstacles, and fits the renewals to the caller's limit of the
 * TTL. It fails only if the cluster does not answer. */
[[nodiscard]] enum apm_err import_check(struct move *move, struct import_room *ret_room,
                                        struct command_error *ret_error);

#endif
