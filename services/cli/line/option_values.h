/*
 * option_values - all values of an option that may be repeated, in the order of the line.
 */
#ifndef APM2_CLI_OPTION_VALUES_H
#define APM2_CLI_OPTION_VALUES_H

#include "services/cli/line/command.h"

struct option_values {
    const char *list[REPEATS_MAX];
    uint32_t n;
};
struct option_values option_values(const struct invocation *invocation, enum option option);

/* For a request, which borrows them. */
static inline struct word_list option_words(const struct option_values *values)
{
    return (struct word_list){values->list, values->n};
}

#endif
