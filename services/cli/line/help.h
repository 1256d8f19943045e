/*
 * help - the command table as text for `apm2 help`.
 */
#ifndef APM2_CLI_HELP_H
#define APM2_CLI_HELP_H

#include <stdio.h>

#include "services/cli/line/command.h"

/* No line of help is longer. */
#define HELP_COLUMNS 80u

#define HELP_EXIT_CODES                                                                            \
    "0 ok, 1 error or rejected, 2 unhealthy, 3 perhaps not current, 4 undecided,\n"                \
    "64 usage, 69 unreachable, 75 fenced, 77 denied, 78 configuration"

/* The main commands by task, or all commands. Returns 0. */
int help_print_overview(FILE *out, bool is_all);

/* One command. Returns 0. */
int help_print(FILE *out, const struct command *command);

/* All commands that begin with these words. Returns 0. */
int help_print_group(FILE *out, const char *words);

/* "--t0-key PEM" into out. */
#define OPTION_TEXT_BYTES 64u
void help_option_text(enum option option, char out[OPTION_TEXT_BYTES]);

#endif
