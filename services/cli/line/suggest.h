/*
 * suggest - the command or option that a user probably meant by an unknown one.
 *
 * Pure. A suggestion is only printed, never run.
 */
#ifndef APM2_CLI_SUGGEST_H
#define APM2_CLI_SUGGEST_H

#include "services/cli/line/command.h"
#include "common/pure/base/edit_distance.h"

/* The end of an error message, such as "; did you mean --json?". Empty if nothing is similar. */
struct suggestion {
    char text[400];
};

/* For n > 0 typed words that name no command. ret_n_quoted is the number of words that the
 * suggestion is about; the words after them are taken for arguments. */
struct suggestion suggest_command(const char *const *typed, uint32_t n, uint32_t *ret_n_quoted);

/* For the first `size` bytes of `name`, an option without its dashes. The common options are always
 * allowed, and with nullptr all are. */
struct suggestion suggest_option(const char *name, size_t size, option_set allowed);

#endif
