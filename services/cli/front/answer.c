#include "services/cli/front/answer.h"

#include <stdio.h>

#include "services/cli/output/output_json.h"

int ask_and_print(const struct invocation *invocation, const struct request *request,
                  answer_printer *print_text)
{
    struct command_error error = {0};
    json_t *body = nullptr;

    if (ask_service(&invocation->target, request, &body, &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        output_json(body);
    else
        print_text(body);
    json_decref(body);
    return 0;
}

void say_age(const struct invocation *invocation, const json_t *body)
{
    const json_t *age_ms = json_object_get(body, "age_ms");

    if (age_ms == nullptr || say_is_json(invocation))
        return;
    (void)fflush(stdout);
    (void)fprintf(stderr, "apm2: what one node knew %.1f s ago: others may know more\n",
                  (double)json_integer_value(age_ms) / 1000);
}

int read_and_print(const struct invocation *invocation, const struct request *request,
                   answer_printer *print_text)
{
    struct reading reading = {.target = &invocation->target, .request = *request, .is_shown = true};
    struct command_error error = {0};
    json_t *body = nullptr;

    if (reading_next(&reading, &body, &error) == APM_OK && say_is_json(invocation))
        output_json(body);
    else if (error.err == APM_OK)
        print_text(body);
    json_decref(body);
    reading_end(&reading, &error);
    return say_error(invocation, &error);
}
