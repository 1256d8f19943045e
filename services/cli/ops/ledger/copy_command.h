/*
 * copy_command - runs the setting backup_command for one backup, within a time limit.
 *
 * The command is a script for bash, which fails with any line or part of a pipe. It learns of the
 * backup only through variables, so no name is ever read as shell code. It has no terminal and no
 * input, and its output goes to standard error. No message here repeats the script, which may hold
 * a secret.
 */
#ifndef APM2_CLI_COPY_COMMAND_H
#define APM2_CLI_COPY_COMMAND_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/os/explain.h"

/* `name`: for the copy. FAILED, or TIMED_OUT after backup_command_timeout. The command's process
 * group has been killed when this returns. A signal that asks this program to stop ends the command
 * first, and then the program. */
[[nodiscard]] enum apm_err copy_command_run(const struct conf *conf, const char *name,
                                            struct error_detail *ret_detail);

#endif
