/*
 * consortium_file_export - describes the present state of a namespace as a consortium's file,
 * for `apm2 namespace export`.
 *
 * Each live branch (a capability directly below the root) becomes one grant in the file. A
 * branch that an operator granted before the hand-over to T0 has no member yet. The export makes
 * a member for each key with such branches, and names it after the id of the key's first branch.
 */
#ifndef APM2_CLI_CONSORTIUM_FILE_EXPORT_H
#define APM2_CLI_CONSORTIUM_FILE_EXPORT_H

#include "services/cli/ops/consortium/snapshot.h"

/* Returns the file's content as JSON, a new reference. */
json_t *consortium_file_export(const struct snapshot *snapshot);
/* Appends the result of consortium_file_export to `text`, as YAML. */
void consortium_file_yaml(json_t *document, struct buf *text);

#endif
