/*
 * error - how an operation reports a failure: a code, a message and a hint.
 *
 * An operation only fills the struct. The command prints it with line/say.h.
 */
#ifndef APM2_CLI_ERROR_H
#define APM2_CLI_ERROR_H

#include "common/pure/base/err.h"
#include "common/pure/event/refusal.h"
#include "common/pure/event/rejection.h"

/* The remedy for PROGRAM_TOO_OLD. */
#define SAY_INSTALL_NEWER "install the newer version of APM2"

/* What went wrong, and what to type or look at next (nullptr = nothing to add). */
struct command_error {
    enum apm_err err;
    enum refusal_kind refusal; /* what the message means, if it is a node's */
    uint8_t outcome;           /* if the error is a rejection; otherwise APPLIED */
    bool is_denied_read;       /* the command chooses the hint, by the options that it has */
    char message[1024];
    char hint[sizeof(struct advice)];
    struct json_t
        *causes; /* an array of lines that follow the message, or nullptr; say_error frees it */
};

/* Fills an error and returns its err. Later calls replace earlier ones. */
enum apm_err command_fail(struct command_error *error, enum apm_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Takes a format of advice.h, so %s quotes its argument. The command adds --cluster, --node and
 * --namespace to what is suggested, if they were typed. */
void command_hint(struct command_error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Fills an error for a rejection that has happened, or that an operation foresees. The outcome
 * gives the err, the first word of the message, and the hint. */
enum apm_err command_reject(struct command_error *error, uint8_t outcome, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* If the error is a rejection, and there is better advice for this topic, that becomes the hint. */
void command_advise(struct command_error *error, enum rejection_topic topic, const char *name);

/* For a change that validators of older rules would misjudge, or refuse without saying why. Below
 * `needed` it fails with REJECTED, and names the move to newer rules. */
[[nodiscard]] enum apm_err require_rules(uint64_t rules, uint64_t needed,
                                         struct command_error *ret_error);
/* The same for RULES_OLDEST_SERVED. */
[[nodiscard]] enum apm_err require_served_rules(uint64_t rules, struct command_error *ret_error);

static inline void command_note_denied_read(struct command_error *error)
{
    error->is_denied_read = true;
}

#endif
