/*
 * pause_file - the file `paused` in a node's data directory. While it is there, the node proposes
 * no bundles (services/consensus/epochs/pause.c). Commands make it, and a recovery removes it.
 */
#ifndef APM2_PAUSE_FILE_H
#define APM2_PAUSE_FILE_H

#include "common/pure/base/err.h"
#include "common/pure/base/ids.h"

bool pause_file_exists(const char *data_dir);
/* Makes or removes it, unless that is done already. */
WARN_UNUSED enum apm_err pause_file_set(const char *data_dir, bool is_paused);

#endif
