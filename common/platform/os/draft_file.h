/*
 * draft_file - the file that is written beside another one, and renamed when it is complete.
 *
 * Its name is always the same, so that the next attempt removes what a crash has left. A lock tells
 * such a remnant from the draft of a process that still writes.
 */
#ifndef APM2_DRAFT_FILE_H
#define APM2_DRAFT_FILE_H

#include <stdint.h>

#include "common/pure/base/err.h"

/* Long enough for another process to write and sync a small file. */
#define DRAFT_FILE_PATIENCE_MS 5000u

/* Creates it, empty and open for writing. The name is the caller's until it closes `ret_fd`: it
 * renames or removes the file before that. BUSY: another process still writes there. */
[[nodiscard]] enum apm_err draft_file_open(const char *path, int mode, uint64_t patience_ms,
                                           int *ret_fd);

#endif
