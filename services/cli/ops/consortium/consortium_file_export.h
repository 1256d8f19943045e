/*
 * consortium_file_export - describes a namespace as the file from which a plan would produce it.
 *
 * Grants from before the root was handed over to T0 have no member yet. The export makes a member
 * of each of their keys, and names it after the key's first capability.
 */
#ifndef APM2_CLI_CONSORTIUM_FILE_EXPORT_H
#define APM2_CLI_CONSORTIUM_FILE_EXPORT_H

#include "services/cli/ops/consortium/snapshot.h"

/* Returns the file's document as a new reference. */
json_t *consortium_file_export(const struct snapshot *snapshot);
/* Appends that document as YAML. */
void consortium_file_yaml(json_t *document, struct buf *text);

#endif
