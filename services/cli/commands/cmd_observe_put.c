#include <stdio.h>

#include "common/platform/json/json_input.h"
#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/text_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/feed/feed_share.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/output/output_json.h"

/* Leaves room for indentation and escapes. */
#define INPUT_BYTES_MAX (64u * (size_t)OBSERVATION_BYTES_MAX)

/* Values are compared as bytes, so the order of keys must not make a difference. Takes the
 * reference, and returns a new one. */
static json_t *with_sorted_keys(json_t *json)
{
    char *text = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);

    MUST(text != NULL);
    json_t *sorted = json_loads(text, JSON_DECODE_ANY, NULL);
    MUST(sorted != NULL);
    free(text);
    json_decref(json);
    return sorted;
}

/* "-" is standard input. */
static enum apm_err read_json(const char *argument, json_t **ret_json, struct command_error *error)
{
    struct error_detail detail = {""};
    struct buf input = {0};
    struct span text = log_text(argument);

    if (strcmp(argument, "-") == 0) {
        enum apm_err err = text_file_read_stdin(INPUT_BYTES_MAX, &input, &detail);
        if (err != APM_OK)
            return command_fail(error, err, "%s", detail.text);
        text = buf_span(&input);
    }
    enum apm_err err =
        json_input_parse(text, JSON_INPUT_SCALAR | JSON_INPUT_DENSE, ret_json, &detail);
    buf_release(&input);
    if (err != APM_OK) {
        (void)command_fail(error, err, "the payload is %s", detail.text);
        command_hint(error, "quote texts: apm2 observe put --kind Note '\"text\"'");
    }
    return err;
}

static enum apm_err read_payload(const char *text, struct buf *ret_bytes,
                                 struct command_error *error)
{
    json_t *json = NULL;

    if (read_json(text, &json, error) != APM_OK)
        return error->err;
    json = with_sorted_keys(json);
    enum apm_err err = msgpack_of_json(json, ret_bytes);
    json_decref(json);
    if (err == APM_ERR_BAD_INPUT)
        return command_fail(error, err, "the payload has a fraction: use whole numbers or texts");
    if (err != APM_OK)
        return command_fail(error, err, "the payload has more than %u bytes, or is too deep",
                            OBSERVATION_BYTES_MAX);
    return APM_OK;
}

static struct span option_text(const struct invocation *invocation, enum option option,
                               const char *otherwise)
{
    const char *text = invocation->option[option];
    return log_text(text != NULL ? text : otherwise);
}

static void print(const struct invocation *invocation, const struct observation_place *place)
{
    struct hash_text feed = hash_to_text(&place->feed);

    if (!say_is_json(invocation)) {
        (void)printf("%s %llu\n", feed.text, (unsigned long long)place->seq);
        return;
    }
    json_t *json = json_pack("{s:s, s:I}", "feed", feed.text, "seq", (json_int_t)place->seq);
    output_json(json);
    json_decref(json);
}

int cmd_observe_put(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct observation_place place;
    struct buf payload;

    buf_init(&payload, OBSERVATION_BYTES_MAX);
    enum apm_err err = read_payload(invocation->args[0], &payload, &error);
    const struct wire_observe_put put = {
        .space = option_text(invocation, OPTION_namespace, "kernel"),
        .kind = option_text(invocation, OPTION_kind, ""),
        .key = option_text(invocation, OPTION_id, ""),
        .payload = buf_span(&payload),
    };
    if (err == APM_OK && feed_share_of(put.space) == SHARE_GOVERNANCE)
        err = command_fail(&error, APM_ERR_USAGE,
                           "--namespace: " FEEDS_GOVERNANCE " is reserved for proposals and "
                           "approvals; choose another namespace");
    if (err == APM_OK)
        err = observation_put(invocation, &put, &place, &error);
    if (err == APM_OK)
        print(invocation, &place);
    buf_release(&payload);
    return say_error(invocation, &error);
}
