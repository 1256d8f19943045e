/*
 * caller_write - writes the plan of an import as a caller's objects and leases.
 */
#ifndef APM2_CALLER_WRITE_H
#define APM2_CALLER_WRITE_H

#include "services/cli/ops/etcd/move.h"

/* Does the key fit into an event? It may not if genesis has lowered the limits. */
bool caller_write_takes(const struct move *move, const struct move_key *key);

/* Grants the leases, or renews them. Each gets its whole TTL, and the margin. */
[[nodiscard]] enum apm_err caller_write_leases(struct move *move, struct command_error *ret_error);
/* Renews the leases if that is due. */
void caller_write_keep_leases(struct move *move, struct command_error *error);
/* Each key gets a revision of its own. The leases have been granted, and are kept alive. */
[[nodiscard]] enum apm_err caller_write(struct move *move, struct command_error *ret_error);
/* Renews the leases for the last time, and removes the mark. It also compacts, so that no revision
 * of etcd is taken for ours. */
[[nodiscard]] enum apm_err caller_write_finish(struct move *move, struct command_error *ret_error);

#endif
