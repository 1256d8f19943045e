/*
 * authority_option - reads the options --authority and --common-name of a caller.
 */
#ifndef APM2_CLI_AUTHORITY_OPTION_H
#define APM2_CLI_AUTHORITY_OPTION_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/line/say.h"

/* Replaces the file's authorities. Without --common-name, it keeps the name that they had, or else
 * takes the caller's. */
WARN_UNUSED enum apm_err authority_option_read(const struct invocation *invocation,
                                               struct caller_file *file,
                                               struct command_error *ret_error);

#endif
