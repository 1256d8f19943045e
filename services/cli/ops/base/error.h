/*
 * error - how an operation reports a failure: a code, a message and a hint.
 *
 * An operation only fills the struct. The command prints it with line/say.h.
 */
#ifndef APM2_CLI_ERROR_H
#define APM2_CLI_ERROR_H

#include "common/pure/base/err.h"
#include "common/pure/event/refusal.h"

/* The remedy for PROGRAM_TOO_OLD. */
#define SAY_INSTALL_NEWER "install the newer version of APM2"

/* What went wrong, and what to type or look at next (nullptr = nothing to add). */
struct command_error {
    enum apm_err err;
    enum refusal_kind refusal; /* what the message means, if it is a node's */
    bool is_denied_read;       /* the command chooses the hint, by the options that it has */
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

static inline void command_note_denied_read(struct command_error *error)
{
    error->is_denied_read = true;
}

struct next_command {
    char text[768];
};
/* One word of a suggested command, as a shell has to read it. */
struct next_command say_quoted(const char *word);

#endif
