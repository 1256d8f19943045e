/*
 * snapshot_objects - adds the objects that a plan may strand or delete to its snapshot.
 *
 * There may be very many objects, so they are read only for a plan that needs them.
 */
#ifndef APM2_CLI_SNAPSHOT_OBJECTS_H
#define APM2_CLI_SNAPSHOT_OBJECTS_H

#include "services/cli/ops/consortium/plan.h"

/* Reads the objects that --end-object names. If the file expels a member, it also reads those that
 * wait for a step of their creator. With --release-objects, it reads all objects below expelled
 * members' prefixes, and all of the types that have such steps. After a failure the snapshot has no
 * objects. */
[[nodiscard]] enum apm_err snapshot_read_objects(const struct target *target,
                                                 const struct consortium_file *file,
                                                 const struct plan_options *options,
                                                 struct snapshot *snapshot,
                                                 struct command_error *ret_error);

#endif
