#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/text_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/feed/feed_share.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/output/output_json.h"
#include "services/cli/observe/node_write.h"
#include "services/cli/observe/reporting.h"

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

static struct span option_text(const struct invocation *invocation, enum option option,
                               const char *otherwise)
{
    const char *text = invocation->option[option];
    return log_text(text != nullptr ? text : otherwise);
}

static void print(const struct invocation *invocation, const json_t *result)
{
    if (say_is_json(invocation))
        output_json(result);
    else
        (void)printf("%s %llu\n", json_text(result, "feed"),
                     (unsigned long long)json_u64(result, "seq"));
}

static void write_record(struct observer *observer, const struct wire_observe_put *put)
{
    struct observation_place place;

    node_write_await_removals(observer);
    if (observation_put(&observer->invocation->target, put, &place, observer->node,
                        &observer->error) != APM_OK)
        return;
    json_t *result = json_pack("{s:s, s:I}", "feed", hash_to_text(&place.feed).text, "seq",
                               (json_int_t)place.seq);
    if (node_write_await_copies(observer, result) == APM_OK)
        print(observer->invocation, result);
    json_decref(result);
}

static int put_as_node(const struct invocation *invocation, json_t *json)
{
    struct observer observer;
    struct command_error *error = &observer.error;
    struct buf payload;

    if (observer_open(invocation, APM2_OBSERVE_GET, false, &observer) != APM_OK)
        return observer_close(&observer);
    buf_init(&payload, OBSERVATION_BYTES_MAX);
    json_sort_members(json);
    enum apm_err err = msgpack_of_json(json, &payload);
    if (err != APM_OK) {
        (void)command_fail(error, err, "the payload has more than %u bytes, or is too deep",
                           OBSERVATION_BYTES_MAX);
        command_hint(error, "record it as a file, with --file");
    }
    const struct wire_observe_put put = {
        .space = option_text(invocation, OPTION_namespace, "kernel"),
        .kind = option_text(invocation, OPTION_kind, ""),
        .key = option_text(invocation, OPTION_id, ""),
        .payload = buf_span(&payload),
    };
    if (err == APM_OK && feed_share_of(put.space) == SHARE_GOVERNANCE)
        err = command_fail(error, APM_ERR_USAGE,
                           "--namespace: " FEEDS_GOVERNANCE " is reserved for proposals and "
                           "approvals; choose another namespace");
    if (err == APM_OK)
        write_record(&observer, &put);
    buf_release(&payload);
    return observer_close(&observer);
}

/* A name that is not UTF-8 is left out. */
static enum apm_err describe_file(const struct invocation *invocation, struct measured_file *file,
                                  json_t *json, struct command_error *error)
{
    const char *path = invocation->option[OPTION_file], *slash = strrchr(path, '/');
    const char *location = invocation->option[OPTION_location];

    if (!json_is_object(json))
        return command_fail(error, APM_ERR_USAGE, "beside --file, PAYLOAD must be a JSON object");
    if (reporting_measure(path, file, error) != APM_OK)
        return error->err;
    if (strcmp(path, "-") != 0 && json_object_get(json, "name") == nullptr)
        json_object_set_new(json, "name", json_string(slash != nullptr ? slash + 1 : path));
    json_object_update_new(
        json, json_pack("{s:s, s:I}", "sha256", file->sha256, "size", (json_int_t)file->size));
    if (location != nullptr &&
        (location[0] == 0 || json_object_set_new(json, "location", json_string(location)) != 0))
        return command_fail(error, APM_ERR_USAGE, "--location: must be a text in UTF-8");
    if (location != nullptr || !file->content.overflow)
        return APM_OK;
    (void)command_fail(error, APM_ERR_TOO_LARGE,
                       "%s has more than 1 MiB, so only its hash and size can be recorded",
                       file_name_shown(path));
    command_hint(error, "keep it elsewhere, and add --location URL");
    return error->err;
}

int cmd_observe_put(const struct invocation *invocation)
{
    const bool has_file = has_option(invocation, OPTION_file),
               is_carried = has_file && !has_option(invocation, OPTION_location);
    struct command_error error = {0};
    struct measured_file file = {.size = 0};
    json_t *json = nullptr;
    int code = 0;

    if (!has_file && (invocation->n_args == 0 || has_option(invocation, OPTION_location)))
        return say_usage(invocation, "give a PAYLOAD, or --file; --location goes with --file");
    if (read_json(invocation->n_args > 0 ? invocation->args[0] : "{}", &json, &error) != APM_OK ||
        (has_file && describe_file(invocation, &file, json, &error) != APM_OK)) {
        code = say_error(invocation, &error);
    } else if (is_carried || !node_write_is_asked(invocation)) {
        char *text = observer_text(json);
        code = reporting_send(invocation, &(struct apm2_observation){
                                              .id = invocation->option[OPTION_id],
                                              .kind = invocation->option[OPTION_kind],
                                              .json = text,
                                              .file = is_carried ? buf_str(&file.content) : nullptr,
                                              .file_size = file.content.size});
        free(text);
    } else {
        code = put_as_node(invocation, json);
    }
    json_decref(json);
    buf_release(&file.content);
    return code;
}
