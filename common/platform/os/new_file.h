/*
 * new_file - creates a file completely and durably, or not at all.
 */
#ifndef APM2_NEW_FILE_H
#define APM2_NEW_FILE_H

#include "common/pure/base/err.h"
#include "common/pure/base/ids.h"

/* Creates `path` with exactly this mode and these bytes, syncs it and its
 * directory. Made by root, it belongs to the owner of its folder. BUSY: it exists (untouched). On
 * any other failure it is removed. */
[[nodiscard]] enum apm_err new_file_write(const char *path, struct span bytes, int mode);

/* The mode that the user's umask leaves, for a file that holds what a key has read. */
int new_file_usual_mode(void);

/* As new_file_write, in place of a file that may be there: whoever opens it gets the old one or the
 * new. */
[[nodiscard]] enum apm_err new_file_replace(const char *path, struct span bytes, int mode);

/* Where a file that a user named stands: a link is followed. `ret_target`: PATH_MAX. BAD_INPUT:
 * something else than a regular file is there, and must not be replaced. */
[[nodiscard]] enum apm_err new_file_target(const char *path, char *ret_target);

/* Moves a file within its folder, in place of one that may be there. */
[[nodiscard]] enum apm_err new_file_move(const char *from, const char *to);

/* Takes a file made by new_file_write away again, best effort. */
void new_file_undo(const char *path);

#endif
