#include <unistd.h>

#include "common/platform/os/text_file.h"
#include "common/pure/step/step.h"
#include "services/cli/front/object_write.h"
#include "services/cli/line/parse_value.h"

#define FILE_BYTES_MAX (1u * MIB)

/* The object's name or the data stand where the step's name belongs. */
static bool is_out_of_order(const struct apm2_step *step)
{
    return strpbrk(step->event, "/{") != nullptr ||
           (!step_name_is_valid(span_of(step->event, strlen(step->event))) &&
            strchr(step->name, '/') == nullptr &&
            step_name_is_valid(span_of(step->name, strlen(step->name))));
}

int cmd_object_step(const struct invocation *invocation)
{
    const char *typed = invocation->n_args > 2 ? invocation->args[2] : nullptr;
    const char *path = invocation->option[OPTION_file];
    struct apm2_step step = {.name = invocation->args[0],
                             .event = invocation->args[1],
                             .payload = typed,
                             .state = invocation->option[OPTION_state]};
    struct error_detail detail = {""};
    struct command_error error = {0};
    struct buf text = {0};

    if (is_out_of_order(&step))
        return say_usage(invocation, "the second argument is no step's name: give the object, the "
                                     "step and then the data, as in orders/1 shop.Placed '{...}'");
    if (typed != nullptr && strchr("{[-", typed[0]) == nullptr && access(typed, F_OK) == 0)
        return say_usage(
            invocation, "%s",
            advice("the data is JSON; to read it from a file, use --file %s", typed).text);
    if (typed != nullptr && path != nullptr)
        return say_usage(invocation, "give the data once: as JSON, with --file FILE, or as - for "
                                     "standard input");
    if (parse_ms(invocation, OPTION_ttl, &step.ttl_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    if (has_option(invocation, OPTION_ttl) && step.ttl_ms == 0)
        return say_usage(invocation, "--ttl: must be longer than 0s");
    if (typed != nullptr && strcmp(typed, "-") == 0)
        path = typed;
    if (path != nullptr) {
        enum apm_err err = text_file_read(path, FILE_BYTES_MAX, TEXT_FILE_DASH, &text, &detail);
        if (err != APM_OK) {
            (void)command_fail(&error, err, "%s", detail.text);
            return say_error(invocation, &error);
        }
        step.payload = buf_str(&text);
    }
    int code = object_write_step(invocation, step);
    buf_release(&text);
    return code;
}
