/*
 * question - an option's value, or the answer of somebody at a terminal.
 */
#ifndef APM2_CLI_QUESTION_H
#define APM2_CLI_QUESTION_H

#include "services/cli/line/say.h"

struct question_text {
    enum option option;
    const char *what;     /* "name of the new node" */
    const char *fallback; /* for an empty answer */
};

/* USAGE when the option is missing and there is nobody to ask, or the value is too long. */
[[nodiscard]] enum apm_err question_ask(const struct invocation *invocation,
                                        const struct question_text *question, char *ret_text,
                                        size_t capacity, struct command_error *ret_error);

#endif
