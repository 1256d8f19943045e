/*
 * snapshot_objects - adds the objects that a plan may strand or delete to its snapshot.
 *
 * There may be very many objects, so they are read only for a plan that needs them.
 */
#ifndef APM2_CLI_SNAPSHOT_OBJECTS_H
#define APM2_CLI_SNAPSHOT_OBJECTS_H

#include "services/cli/ops/consortium/plan.h"

/* Reads the objects that the options name. If the plan may strand objects or is to release them, it
 * also reads those that wait for their creators. */
[[nodiscard]] enum apm_err snapshot_read_objects(const struct target *target,
                                                 const struct consortium_file *file,
                                                 const struct plan_options *options,
                                                 struct snapshot *snapshot,
                                                 struct command_error *ret_error);

#endif
