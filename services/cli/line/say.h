/*
 * say - how the command talks: data to stdout, everything else to stderr.
 *
 * With --json an error is one JSON object on stderr: {"code", "message", "hint"}.
 * Progress and colour only on a terminal.
 */
#ifndef APM2_CLI_SAY_H
#define APM2_CLI_SAY_H

#include "common/pure/base/err.h"
#include "common/pure/event/refusal.h"
#include "services/cli/line/command.h"

/* The remedy for PROGRAM_TOO_OLD. */
#define SAY_INSTALL_NEWER "install the newer version of APM2"

/* What went wrong, and what to type or look at next (nullptr = nothing to add). */
struct command_error {
    enum apm_err err;
    enum refusal_kind refusal; /* what the message means, if it is a node's */
    char message[1024];
    char hint[512];
    struct json_t
        *causes; /* an array of lines that follow the message, or nullptr; say_error frees it */
};

/* Fills an error and returns its err. Later calls replace earlier ones. */
enum apm_err command_fail(struct command_error *error, enum apm_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void command_hint(struct command_error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A command that is suggested, about the same cluster: and node: with the --cluster or
 * --dir, and the --node, that was typed.
 */
struct next_command {
    char text[768];
};
struct next_command say_next(const struct invocation *invocation, const char *command);
/* One word of such a command, as a shell has to read it. */
struct next_command say_quoted(const char *word);

/* Prints it and returns the exit code of its err; prints nothing for APM_OK. */
int say_error(const struct invocation *invocation, const struct command_error *error);

/* Usage errors without a struct: prints, returns 64. */
int say_usage(const struct invocation *invocation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

bool say_is_json(const struct invocation *invocation);
bool say_has_colour(const struct invocation *invocation);
bool say_has_progress(void);

/* One line of progress on stderr: replaces the last on a terminal. Elsewhere it is appended, but
 * left out if it adds little to the last (progress_pace.h). say_progress_end leaves the last line
 * standing. */
void say_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
void say_progress_end(void);

/* " --namespace NS" for a command that is suggested, or "". */
struct namespace_flag {
    char text[ID_BYTES_MAX + 16];
};
struct namespace_flag namespace_flag(const struct invocation *invocation);

#endif
