/*
 * file - read a whole file within a limit; replace one so that a crash leaves
 * either the old content or the new, never a part.
 */
#ifndef APM2_FILE_H
#define APM2_FILE_H

#include "common/platform/os/buf.h"
#include "common/pure/base/err.h"

/* Reads all of it. On success *ret_content is a new buf for the caller to release.
 * APM_ERR_NOT_FOUND, DENIED, TOO_LARGE (over `max`), IO. */
[[nodiscard]] enum apm_err file_read(const char *path, size_t max, struct buf *ret_content);

/* Appends to `content` up to the end of the input, or TOO_LARGE once it has max + 1 bytes. */
[[nodiscard]] enum apm_err file_read_on(int fd, size_t max, struct buf *content);

/* Writes path.tmp with mode 0600, fsyncs it, renames it over `path` and fsyncs the
 * directory: durable when it returns APM_OK. */
[[nodiscard]] enum apm_err file_replace(const char *path, struct span content);

/* The same, but refuses to replace an existing file: APM_ERR_BAD_INPUT. */
[[nodiscard]] enum apm_err file_create(const char *path, struct span content);

/* Writes all bytes, also after a signal or a short write. Returns 0, or the error's number. */
int file_write_all(int fd, struct span bytes);
/* mkdir -p with mode 0700 for what is missing. */
[[nodiscard]] enum apm_err file_make_dirs(const char *path);

/* The error that belongs to an errno. */
enum apm_err file_err(int error_number);

/* The path for a message, unless it is a key that was pasted where its file name belongs. */
const char *file_name_shown(const char *path);

/* Why a file could not be written: what was not found is its folder. */
const char *file_write_err_text(enum apm_err err);

#endif
