#include "services/cli/line/question.h"

#include <stdio.h>
#include <unistd.h>

constexpr unsigned ANSWER_BYTES = 512;

static const char *ask_person(const struct question_text *question, char answer[ANSWER_BYTES])
{
    (void)fprintf(stderr, "%s [%s]: ", question->what, question->fallback);
    (void)fflush(stderr);
    if (fgets(answer, ANSWER_BYTES, stdin) == nullptr)
        answer[0] = 0;
    answer[strcspn(answer, "\n")] = 0;
    return answer[0] != 0 ? answer : question->fallback;
}

enum apm_err question_ask(const struct invocation *invocation, const struct question_text *question,
                          char *ret_text, size_t capacity, struct command_error *ret_error)
{
    const char *name = option_table[question->option].name;
    const char *value = invocation->option[question->option];
    char answer[ANSWER_BYTES];

    if (value == nullptr && !say_is_json(invocation) && isatty(STDIN_FILENO) == 1 &&
        isatty(STDERR_FILENO) == 1)
        value = ask_person(question, answer);
    if (value == nullptr)
        return command_fail(ret_error, APM_ERR_USAGE, "--%s is missing: %s", name, question->what);
    if (value[0] == 0 || strlen(value) >= capacity)
        return command_fail(ret_error, APM_ERR_USAGE, "--%s: between 1 and %zu characters", name,
                            capacity - 1);
    (void)snprintf(ret_text, capacity, "%s", value);
    return APM_OK;
}
