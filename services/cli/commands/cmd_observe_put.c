#include <stdio.h>

#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/output/output_json.h"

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

static enum apm_err read_payload(const char *text, struct buf *ret_bytes,
                                 struct command_error *error)
{
    json_error_t place;
    bool is_input = strcmp(text, "-") == 0;
    size_t flags = JSON_DECODE_ANY | JSON_REJECT_DUPLICATES;
    json_t *json = is_input ? json_loadf(stdin, flags, &place) : json_loads(text, flags, &place);

    if (json == NULL) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "the payload is not JSON: %s", place.text);
        command_hint(error, "quote texts: apm2 observe put --kind Note '\"text\"'");
        return APM_ERR_BAD_INPUT;
    }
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
    if (err == APM_OK)
        err = observation_put(invocation, &put, &place, &error);
    if (err == APM_OK)
        print(invocation, &place);
    buf_release(&payload);
    return say_error(invocation, &error);
}
