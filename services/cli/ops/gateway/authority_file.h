/*
 * authority_file - reads the authorities whose certificates a caller takes.
 */
#ifndef APM2_CLI_AUTHORITY_FILE_H
#define APM2_CLI_AUTHORITY_FILE_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/ops/base/error.h"

struct authority_request {
    const char *path;                     /* nullptr: no authority is given */
    const char *names[CLIENT_NAME_KINDS]; /* at most one may be given */
};

/* The option for a name that was given, with its dashes. nullptr: none. */
const char *authority_file_find_name(const struct authority_request *request);

/* Replaces the file's authorities. Without a name, it keeps the name that they had, or else
 * takes the caller's. */
[[nodiscard]] enum apm_err authority_file_read(const struct authority_request *request,
                                               struct caller_file *file,
                                               struct command_error *ret_error);

#endif
