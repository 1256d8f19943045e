#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/os/log.h"
#include "common/platform/os/text_file.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/node_write.h"
#include "services/cli/ops/observe/observed_file.h"
#include "services/cli/output/output_json.h"

/* Leaves room for indentation and escapes. */
#define INPUT_BYTES_MAX (64u * (size_t)OBSERVATION_BYTES_MAX)

/* "-" is standard input. */
static enum apm_err read_json(const char *argument, json_t **ret_json, struct command_error *error)
{
    struct error_detail detail = {""};
    struct buf input = {0};
    struct span text = log_text(argument);

    if (strcmp(argument, "-") == 0) {
        enum apm_err err = text_file_read("-", INPUT_BYTES_MAX, TEXT_FILE_DASH, &input, &detail);
        if (err != APM_OK)
            return command_fail(error, err, "%s", detail.text);
        text = buf_span(&input);
    }
    enum apm_err err = json_input_parse(text, JSON_INPUT_SCALAR | JSON_INPUT_DENSE | JSON_INPUT_NUL,
                                        ret_json, &detail);
    buf_release(&input);
    if (err != APM_OK) {
        (void)command_fail(error, err, "the payload is %s", detail.text);
        command_hint(error, "quote texts: apm2 observe put --kind Note '\"text\"'");
    }
    return err;
}

static void print(const struct invocation *invocation, const json_t *result)
{
    if (say_is_json(invocation))
        output_json(result);
    else
        (void)printf("%s %llu\n", json_text(result, "feed"),
                     (unsigned long long)json_u64(result, "seq"));
}

static void put(const struct invocation *invocation, struct observer *observer, json_t *json,
                const struct measured_file *carried)
{
    if (carried == nullptr && node_write_is_asked(observer)) {
        json_t *result = node_write_put(observer, json);
        if (result != nullptr)
            print(invocation, result);
        json_decref(result);
        return;
    }
    char *text = observer_text(json);
    observer_report(invocation, observer,
                    &(struct apm2_observation){
                        .id = observer->query.id,
                        .kind = observer->query.kind,
                        .json = text,
                        .file = carried != nullptr ? buf_str(&carried->content) : nullptr,
                        .file_size = carried != nullptr ? carried->content.size : 0});
    free(text);
}

int cmd_observe_put(const struct invocation *invocation)
{
    const char *path = invocation->option[OPTION_file],
               *location = invocation->option[OPTION_location];
    struct measured_file file = {.size = 0};
    struct observer observer;
    json_t *json = nullptr;

    if (path == nullptr && (invocation->n_args == 0 || location != nullptr))
        return say_usage(invocation, "give a PAYLOAD, or --file; --location goes with --file");
    if (observer_start(invocation, APM2_OBSERVE_GET, OBSERVE_UNCONNECTED, &observer) == APM_OK &&
        read_json(invocation->n_args > 0 ? invocation->args[0] : "{}", &json, &observer.error) ==
            APM_OK &&
        (path == nullptr ||
         observed_file_describe(path, location, &file, json, &observer.error) == APM_OK))
        put(invocation, &observer, json, path != nullptr && location == nullptr ? &file : nullptr);
    json_decref(json);
    buf_release(&file.content);
    return observer_finish(invocation, &observer);
}
