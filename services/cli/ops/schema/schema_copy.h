/*
 * schema_copy - gives a node's registry the schemas that only a peer's has.
 *
 * A row is copied only if f + 1 other validators list exactly the same, so that an honest one is
 * among them. The definition itself is then checked against the row's digest.
 */
#ifndef APM2_CLI_SCHEMA_COPY_H
#define APM2_CLI_SCHEMA_COPY_H

#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/schema/schema_source.h"

/* `own` is the registry of --node. Rows that too few validators list are left out. */
[[nodiscard]] enum apm_err schema_copy(const struct cluster *cluster,
                                       const struct schema_source *own, struct schema_source *peer,
                                       uint64_t *ret_n_copied, struct command_error *ret_error);

#endif
