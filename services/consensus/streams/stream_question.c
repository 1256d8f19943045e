#include "services/consensus/streams/stream_question.h"

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/platform/service/admin_json.h"

static bool read_kind(const json_t *args, enum stream_kind *ret_kind)
{
    const char *name = json_string_value(json_object_get(args, "kind"));

    for (enum stream_kind kind = 0; name != NULL && kind < STREAM_KINDS; kind++) {
        if (strcmp(name, stream_kind_name(kind)) == 0) {
            *ret_kind = kind;
            return true;
        }
    }
    return false;
}

static bool read_filter(const json_t *args, struct stream_filter *ret_filter)
{
    const json_t *hex = json_object_get(args, "filter");
    uint8_t bytes[STREAM_KEYS_MAX * STREAM_KEY_BYTES];
    size_t size = json_string_length(hex) / 2;

    return hex == NULL || (size <= sizeof(bytes) && json_hex(hex, size, bytes) &&
                           stream_filter_decode(span_of(bytes, size), ret_filter));
}

static bool read_optional(const json_t *args, const char *name, uint64_t max, uint64_t *ret_value)
{
    return json_object_get(args, name) == NULL || json_field_u64(args, name, max, ret_value);
}

static const char *read_fields(const json_t *args, struct stream_question *question)
{
    if (!json_is_object(args))
        return "the arguments must be a small JSON object";
    if (json_object_get(args, "namespace") != NULL &&
        !json_field_text(args, "namespace", question->space, sizeof(question->space)))
        return "namespace: must be a text of 1 to 64 bytes";
    if (!read_kind(args, &question->kind))
        return "kind: must be \"changes\", \"records\" or \"objects\"";
    if (!json_field_u64(args, "from", INT64_MAX, &question->from))
        return "from: must be a record's number";
    if (!read_optional(args, "wait_ms", STREAM_WAIT_MAX_MS, &question->wait_ms))
        return "wait_ms: must be a number from 0 to 10000";
    if (!read_optional(args, "id", INT64_MAX, &question->id))
        return "id: must be a number";
    question->has_only_folders = json_is_true(json_object_get(args, "folders"));
    question->takes_large = json_is_true(json_object_get(args, "large"));
    question->wakes = json_is_true(json_object_get(args, "wakes"));
    return read_filter(args, &question->filter)
               ? NULL
               : "filter: must be at most 400 keys of 8 hex digits each";
}

const char *stream_question_read(struct span args, struct stream_question *ret_question)
{
    struct stream_question question = {.space = NAMESPACE_KERNEL};
    json_t *json = json_has_few_values(args) ? admin_args(args) : NULL;
    const char *flaw = read_fields(json, &question);

    json_decref(json);
    if (flaw == NULL)
        *ret_question = question;
    return flaw;
}
