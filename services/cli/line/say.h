/*
 * say - how the command talks: data to stdout, everything else to stderr.
 *
 * With --json an error is one JSON object on stderr: {"code", "message", "hint"}.
 * Progress and colour only on a terminal.
 */
#ifndef APM2_CLI_SAY_H
#define APM2_CLI_SAY_H

#include "services/cli/line/command.h"

/* Completes the commands in some advice with the --cluster or --dir, the --node and the --namespace
 * that were typed. */
struct advice say_next(const struct invocation *invocation, const char *command);
/* Prints it and returns the exit code of its err; prints nothing for APM_OK. */
int say_error(const struct invocation *invocation, const struct command_error *error);

/* Usage errors without a struct: prints, returns 64. */
int say_usage(const struct invocation *invocation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* For a program that the command was to run, also in a forked child. `exit_code` is that of
 * child_program.h, and is returned. */
int say_not_run(int exit_code, const char *why);

bool say_is_json(const struct invocation *invocation);
bool say_has_colour(const struct invocation *invocation);

/* From now on, what operations tell and ask (listener.h) goes to the user of this invocation. */
void say_listen(const struct invocation *invocation);

#endif
