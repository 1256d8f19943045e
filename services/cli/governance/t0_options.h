/*
 * t0_options - the files of the T0 keys that approve, as the command line names them.
 */
#ifndef APM2_CLI_T0_OPTIONS_H
#define APM2_CLI_T0_OPTIONS_H

#include "services/cli/line/say.h"

struct t0_options {
    const char *room[REPEATS_MAX + WORDS_MAX];
    struct word_list key_files; /* it points into `room` */
};

/* --approve-with takes one file, and a shell's pattern gives the others as further arguments.
 * USAGE: there are such arguments without the option. */
[[nodiscard]] enum apm_err t0_options_read(const struct invocation *invocation,
                                           struct t0_options *ret_options,
                                           struct command_error *ret_error);

#endif
