/*
 * settings_file - changes single lines of a node's settings file, which people edit, too.
 *
 * Only top-level lines `name: value` are touched; their comments and everything else stay.
 */
#ifndef APM2_CLI_SETTINGS_FILE_H
#define APM2_CLI_SETTINGS_FILE_H

#include "common/platform/conf/conf.h"
#include "services/cli/ops/base/error.h"

struct settings_line {
    enum setting setting;
    const char *value; /* nullptr: leave it as it is */
};

/* A line that is missing comes at the end, and so does a missing file. It keeps owner and mode. */
[[nodiscard]] enum apm_err settings_file_edit(const char *path, const struct settings_line *lines,
                                              size_t n_lines, struct command_error *ret_error);

#endif
