/*
 * lookups - the queries for conflicts, late writes and attached files.
 */
#ifndef APM2_ANTI_ENTROPY_LOOKUPS_H
#define APM2_ANTI_ENTROPY_LOOKUPS_H

#include "services/anti-entropy/requests/reading.h"

enum apm_err lookup_conflicts(struct reading *reading);
enum apm_err lookup_late(struct reading *reading);
/* "removed_ms" is the newest stamp of any removal that names the id. */
enum apm_err lookup_removed(struct reading *reading);
enum apm_err lookup_file(struct reading *reading);

#endif
