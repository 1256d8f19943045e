/*
 * answer - commands that ask one question and print its answer.
 */
#ifndef APM2_CLI_ANSWER_H
#define APM2_CLI_ANSWER_H

#include "services/cli/ops/cluster/reading.h"
#include "services/cli/line/say.h"

/* A whole command: asks, and prints the answer as JSON or by `print_text`. Returns the exit code.
 */
typedef void answer_printer(const json_t *body);
int ask_and_print(const struct invocation *invocation, const struct request *request,
                  answer_printer *print_text);

/* After an answer to a question with --stale: how old it may be. */
void say_age(const struct invocation *invocation, const json_t *body);

/* A whole command: reads, and prints the answer as JSON or by `print_text`. Returns the exit code.
 */
int read_and_print(const struct invocation *invocation, const struct request *request,
                   answer_printer *print_text);

#endif
