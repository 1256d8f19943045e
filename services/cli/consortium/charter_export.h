/*
 * charter_export - a namespace as the file from which a plan would make it.
 *
 * Grants from before a hand-over have no member yet. Each of their keys becomes one, which is named
 * after its first capability.
 */
#ifndef APM2_CLI_CHARTER_EXPORT_H
#define APM2_CLI_CHARTER_EXPORT_H

#include "services/cli/consortium/snapshot.h"

/* The file's document, as a new reference. */
json_t *charter_export(const struct snapshot *snapshot);
/* Appends that document as YAML. */
void charter_yaml(json_t *document, struct buf *text);

#endif
