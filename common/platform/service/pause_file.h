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
[[nodiscard]] enum apm_err pause_file_set(const char *data_dir, bool is_paused);

/* The same file with another text, which says that the node was restored from a backup. */
[[nodiscard]] enum apm_err pause_file_set_restored(const char *data_dir);
bool pause_file_is_of_restore(const char *data_dir);

#endif
