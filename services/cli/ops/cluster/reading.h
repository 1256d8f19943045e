/*
 * reading - a read of the executed state, which f + 1 validators confirm, or it fails.
 *
 * --node, --stale and --trust-node ask one node (ask.h). On a node's host, an operator who has no
 * key for the answer asks that node too. Each answer says which it was, in `confirmed`.
 */
#ifndef APM2_CLI_READING_H
#define APM2_CLI_READING_H

#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/session.h"

/* The caller sets the first three, and zeroes the rest. Pointers are borrowed. */
struct reading {
    const struct target *target;
    struct request request; /* a question to another service is always one node's word */
    bool is_shown; /* it is the command's output, so --key decides what it has, also with --node */

    bool has_begun;
    struct session *session;
    struct apm2_call *call; /* has the confirmed answer; nullptr: one node is asked */
    uint32_t at;            /* as for ask_page */
    const char *shortfall;  /* why this host's node is asked unbidden; nullptr: it is not */
};

/* The answer, or the next page of it. While a page has `next`, put that into the request's
 * arguments as `cursor`, and ask for another. */
[[nodiscard]] enum apm_err reading_next(struct reading *reading, json_t **ret_page,
                                        struct command_error *ret_error);
/* After the command's output. Tells the user if the answer is one node's word: in a note, or in the
 * hint of `error` if the command reports an absence. With `error` nullptr there is no note. */
void reading_end(struct reading *reading, struct command_error *error);

/* Reads that an operation needs on its way, without a note. Each consumes the arguments and returns
 * a new reference. `error` may be nullptr. */

/* nullptr: it has failed. */
json_t *read_answer(const struct target *target, const char *verb, json_t *args,
                    struct command_error *error);
/* The first row of the answer's list, which is named like the verb. nullptr: it has none. */
json_t *read_row(const struct target *target, const char *verb, json_t *args,
                 struct command_error *error);
/* The rows of all pages, or after a failure those that came before it. */
json_t *read_rows(const struct target *target, const char *verb, json_t *args,
                  struct command_error *error);

#endif
