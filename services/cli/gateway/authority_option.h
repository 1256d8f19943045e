/*
 * authority_option - reads the options --authority, --common-name, --uri and --dns-name.
 */
#ifndef APM2_CLI_AUTHORITY_OPTION_H
#define APM2_CLI_AUTHORITY_OPTION_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/line/say.h"

/* The option for a name that was given, with its dashes. nullptr: none. */
const char *authority_option_find_name(const struct invocation *invocation);

/* Replaces the file's authorities. Without a name, it keeps the name that they had, or else
 * takes the caller's. */
[[nodiscard]] enum apm_err authority_option_read(const struct invocation *invocation,
                                                 struct caller_file *file,
                                                 struct command_error *ret_error);

#endif
