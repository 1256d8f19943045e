#include "common/platform/json/event_json.h"

#include "common/platform/json/edits_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/pure/base/ssh_key.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* What is allowed in the field, said with the name it has in the line. */
static enum apm_err refuse(const struct event_field *field, const char *flaw,
                           struct error_detail *ret_detail)
{
    unsigned long long min = field->min;
    unsigned long long max = field->max;

    switch (field->kind) {
    case EVENT_KIND_str:
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload.%s: must be %llu..%llu printable ASCII characters without blanks",
                       field->name, min, max);
    case EVENT_KIND_u64:
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload.%s: must be an integer, %llu..%llu%s", field->name, min, max,
                       field->max == EVENT_TTL_MAX_MS ? " (milliseconds, up to 365 days)" : "");
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload.%s: must be %llu hex digits, not all zero", field->name, 2 * max);
    case EVENT_KIND_bytes:
        return explain(ret_detail, APM_ERR_BAD_INPUT, "payload.%s: must be %llu..%llu hex digits",
                       field->name, 2 * min, 2 * max);
    case EVENT_KIND_list:
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload.%s: must be a list of %llu..%llu strings, each of 1..%u printable "
                       "ASCII characters without blanks",
                       field->name, min, max, ID_BYTES_MAX);
    case EVENT_KIND_edits:
        return explain(ret_detail, APM_ERR_BAD_INPUT, "payload.%s: %s", field->name, flaw);
    }
    MUST_NOT_REACH("a field kind");
}

static bool read_hex(const json_t *value, size_t size, void *out)
{
    return json_is_string(value) && hex_decode(json_string_value(value), size, out);
}

/* A payload on its way from JSON. Strings are borrowed from the JSON value, and bytes stand here.
 */
struct reading {
    union event_payload payload;
    size_t used;
    const char *flaw; /* of its edits */
    uint8_t bytes[EVENT_BYTES_MAX];
};

static bool read_bytes(struct reading *reading, const json_t *value, struct span *out)
{
    size_t size = json_string_length(value) / 2;
    uint8_t *at = reading->bytes + reading->used;

    if (size > sizeof(reading->bytes) - reading->used || !read_hex(value, size, at))
        return false;
    reading->used += size;
    *out = span_of(at, size);
    return true;
}

static bool read_edits(struct reading *reading, const json_t *value, uint64_t n_max,
                       struct span *out)
{
    struct writer writer =
        writer_of(reading->bytes + reading->used, sizeof(reading->bytes) - reading->used);

    reading->flaw = edits_json_read(value, n_max, &writer);
    reading->used += writer.size;
    *out = span_of(writer.out, writer.size);
    return reading->flaw == nullptr;
}

static bool read_list(const json_t *value, struct event_list *out)
{
    if (!json_is_array(value) || json_array_size(value) > EVENT_LIST_MAX)
        return false;

    for (out->n = 0; out->n < json_array_size(value); out->n++) {
        const json_t *item = json_array_get(value, out->n);
        if (!json_is_string(item))
            return false;
        out->items[out->n] = json_span(item);
    }
    return true;
}

static bool read_scalar(enum event_kind kind, const json_t *value, void *out)
{
    if (kind == EVENT_KIND_str && json_is_string(value))
        *(struct span *)out = json_span(value);
    else if (kind == EVENT_KIND_u64 && json_is_integer(value) && json_integer_value(value) >= 0)
        *(uint64_t *)out = (uint64_t)json_integer_value(value);
    else if (kind == EVENT_KIND_key && json_is_string(value))
        return read_hex(value, sizeof(struct key), out) ||
               ssh_key_read(span_of(json_string_value(value), json_string_length(value)), out) ==
                   SSH_KEY_OK;
    else
        return event_kind_bytes(kind) > 0 && read_hex(value, event_kind_bytes(kind), out);
    return true;
}

enum apm_err event_json_read_scalar(const struct event_field *field, const json_t *value,
                                    void *fields, struct error_detail *ret_detail)
{
    void *out = (uint8_t *)fields + field->offset;

    return read_scalar(field->kind, value, out) && event_field_check(field, out) == PAYLOAD_OK
               ? APM_OK
               : refuse(field, "", ret_detail);
}

static bool read_value(struct reading *reading, const struct event_field *field,
                       const json_t *value)
{
    void *out = (uint8_t *)&reading->payload + field->offset;

    switch (field->kind) {
    case EVENT_KIND_str:
    case EVENT_KIND_u64:
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        return read_scalar(field->kind, value, out);
    case EVENT_KIND_bytes:
        return read_bytes(reading, value, out);
    case EVENT_KIND_list:
        return read_list(value, out);
    case EVENT_KIND_edits:
        return read_edits(reading, value, field->max, out);
    }
    MUST_NOT_REACH("a field kind");
}

static bool has_field(const struct event_info *info, const char *name)
{
    for (uint32_t i = 0; i < info->n_fields; i++) {
        if (strcmp(info->fields[i].name, name) == 0)
            return true;
    }
    return false;
}

static enum apm_err refuse_unknown(const struct event_info *info, json_t *payload,
                                   struct error_detail *ret_detail)
{
    const char *name;
    json_t *value;

    json_object_foreach(payload, name, value)
    {
        if (!has_field(info, name))
            return explain(ret_detail, APM_ERR_BAD_INPUT, "payload.%.64s: %s has no such field",
                           name, info->name);
    }
    return APM_OK;
}

static enum apm_err read_payload(const struct event_info *info, json_t *payload,
                                 struct reading *reading, struct error_detail *ret_detail)
{
    if (!json_is_object(payload))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "payload: must be an object");

    enum apm_err err = refuse_unknown(info, payload, ret_detail);
    for (uint32_t i = 0; i < info->n_fields && err == APM_OK; i++) {
        const struct event_field *field = &info->fields[i];
        const json_t *value = json_object_get(payload, field->name);
        const void *at = (const uint8_t *)&reading->payload + field->offset;
        if (value == nullptr && field->is_required)
            err = explain(ret_detail, APM_ERR_BAD_INPUT, "payload.%s: missing, %s needs it",
                          field->name, info->name);
        else if (value != nullptr &&
                 (!read_value(reading, field, value) || event_field_check(field, at) != PAYLOAD_OK))
            err = refuse(field, reading->flaw, ret_detail);
    }
    return err;
}

static enum apm_err refuse_type(struct span name, enum event_type type,
                                struct error_detail *ret_detail)
{
    const char *reason = "no such event type";

    if (type != EVENT_NONE && event_info(type)->status == EVENT_RETIRED) {
        reason = event_retirement(type);
    } else if (type != EVENT_NONE) {
        bool is_derived = event_info(type)->status == EVENT_DERIVED;
        reason = is_derived ? "derived by execution, cannot be submitted" : "not yet supported";
    }
    return explain(ret_detail, APM_ERR_BAD_INPUT, "type: %.*s: %s",
                   (int)(name.size < ID_BYTES_MAX ? name.size : ID_BYTES_MAX), name.data, reason);
}

static enum apm_err read_type(const json_t *line, enum event_type *ret_type,
                              struct error_detail *ret_detail)
{
    const json_t *value = json_object_get(line, "type");
    if (!json_is_string(value))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "type: must be the name of an event type");

    enum event_type type = event_type_of(json_span(value));
    if (type == EVENT_NONE || event_info(type)->status == EVENT_DERIVED ||
        event_info(type)->fields == nullptr)
        return refuse_type(json_span(value), type, ret_detail);
    *ret_type = type;
    return APM_OK;
}

static enum apm_err read_space(const json_t *line, char *out, struct error_detail *ret_detail)
{
    const json_t *value = json_object_get(line, "namespace");
    struct span space = span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1);

    if (value != nullptr && !json_is_string(value))
        space.size = 0;
    else if (value != nullptr)
        space = json_span(value);
    if (space.size == 0 || space.size > ID_BYTES_MAX)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "namespace: must be a string of 1..%u bytes",
                       ID_BYTES_MAX);
    memcpy(out, space.data, space.size);
    out[space.size] = '\0';
    return APM_OK;
}

static enum apm_err check_keys(json_t *line, struct error_detail *ret_detail)
{
    const char *name;
    json_t *value;

    if (!json_is_object(line))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "must be one JSON object");
    json_object_foreach(line, name, value)
    {
        if (strcmp(name, "type") != 0 && strcmp(name, "namespace") != 0 &&
            strcmp(name, "payload") != 0)
            return explain(ret_detail, APM_ERR_BAD_INPUT,
                           "%.64s: unknown key; allowed are type, namespace and payload", name);
    }
    return APM_OK;
}

enum apm_err event_json_read_frame(const json_t *line, char ret_space[ID_BYTES_MAX + 1],
                                   struct error_detail *ret_detail)
{
    enum apm_err err = check_keys((json_t *)(uintptr_t)line, ret_detail);

    return err == APM_OK ? read_space(line, ret_space, ret_detail) : err;
}

static enum apm_err read_line(json_t *line, const struct event_json_context *context,
                              struct event_draft *draft, struct error_detail *ret_detail)
{
    enum apm_err err = check_keys(line, ret_detail);
    if (err == APM_OK)
        err = read_type(line, &draft->type, ret_detail);
    if (err == APM_OK)
        err = read_space(line, draft->space, ret_detail);
    if (err != APM_OK)
        return err;

    const struct event_info *info = event_info(draft->type);
    UNCLEARED struct reading reading;
    memset(&reading, 0, offsetof(struct reading, bytes));
    err = read_payload(info, json_object_get(line, "payload"), &reading, ret_detail);
    if (err != APM_OK)
        return err;

    struct event_head head = {.type = draft->type,
                              .hlc_wall_ms = context->hlc_wall_ms,
                              .hlc_counter = context->hlc_counter};
    if (!context->schema_of(context->context, draft->type, &head.schema))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "type: the chain has no schema for %s",
                       info->name);
    draft->size = event_encode(&head, &reading.payload, draft->bytes, sizeof(draft->bytes));
    if (draft->size == 0)
        return explain(ret_detail, APM_ERR_TOO_LARGE,
                       "the event has more than %u bytes; divide it into several", EVENT_BYTES_MAX);
    return APM_OK;
}

enum apm_err event_json_parse(struct span line, const struct event_json_context *context,
                              struct event_draft *ret_draft, struct error_detail *ret_detail)
{
    if (line.size > EVENT_JSON_BYTES_MAX)
        return explain(ret_detail, APM_ERR_TOO_LARGE, "a line of %zu bytes; at most %u are allowed",
                       line.size, EVENT_JSON_BYTES_MAX);

    json_t *json = nullptr;
    enum apm_err err = json_input_parse(line, JSON_INPUT_SCALAR, &json, ret_detail);
    if (err != APM_OK)
        return err;

    UNCLEARED struct event_draft draft;
    memset(&draft, 0, offsetof(struct event_draft, bytes));
    err = read_line(json, context, &draft, ret_detail);
    json_decref(json);
    if (err == APM_OK)
        memcpy(ret_draft, &draft, offsetof(struct event_draft, bytes) + draft.size);
    return err;
}

static json_t *hex_of(const void *bytes, size_t size)
{
    json_t *json = json_of_span_hex(span_of(bytes, size));
    return json;
}

static json_t *string_of(struct span text)
{
    return json_stringn((const char *)text.data, text.size);
}

json_t *event_json_of_field(enum event_kind kind, const void *value)
{
    const struct event_list *list = value;
    json_t *array;

    switch (kind) {
    case EVENT_KIND_str:
        return string_of(*(const struct span *)value);
    case EVENT_KIND_u64:
        return json_integer((json_int_t) * (const uint64_t *)value);
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        return hex_of(value, event_kind_bytes(kind));
    case EVENT_KIND_bytes:
        return hex_of(((const struct span *)value)->data, ((const struct span *)value)->size);
    case EVENT_KIND_list:
        array = json_array();
        for (uint32_t i = 0; i < list->n; i++)
            (void)json_array_append_new(array, string_of(list->items[i]));
        return array;
    case EVENT_KIND_edits:
        return edits_json_of(*(const struct span *)value);
    }
    MUST_NOT_REACH("a field kind");
}

static json_t *payload_of(const struct event_info *info, const uint8_t *payload)
{
    json_t *object = json_object();

    for (uint32_t i = 0; i < info->n_fields; i++) {
        const struct event_field *field = &info->fields[i];
        const void *value = payload + field->offset;
        if (event_field_is_given(field, value))
            (void)json_object_set_new(object, field->name, event_json_of_field(field->kind, value));
    }
    return object;
}

static void set_payload(json_t *object, const struct wire_event *event)
{
    enum event_type type = event_type_of(event->type);
    union event_payload payload;

    if (type != EVENT_NONE && event_info(type)->fields != nullptr &&
        event_payload_decode(type, event->payload, &payload).verdict == PAYLOAD_OK) {
        json_t *decoded = payload_of(event_info(type), (const uint8_t *)&payload);
        (void)json_object_set_new(object, "payload", decoded);
        return;
    }
    json_t *hex =
        hex_of(event->payload.data,
               event->payload.size < EVENT_ENCODED_MAX ? event->payload.size : EVENT_ENCODED_MAX);
    (void)json_object_set_new(object, "payload_hex", hex);
}

json_t *event_json_of(struct span bytes)
{
    struct wire_event event;
    if (wire_decode_as(WIRE_event, bytes, &event) != WIRE_OK)
        return nullptr;

    json_t *canonicalizer = json_pack("{s:o, s:I}", "id", string_of(event.canonicalizer), "version",
                                      (json_int_t)event.canonicalizer_version);
    json_t *hlc = json_pack("{s:I, s:I}", "wall_ms", (json_int_t)event.hlc_wall_ms, "counter",
                            (json_int_t)event.hlc_counter);
    json_t *object = json_pack("{s:o, s:o, s:o, s:o}", "type", string_of(event.type), "schema",
                               hex_of(event.schema.b, sizeof(event.schema.b)), "canonicalizer",
                               canonicalizer, "hlc", hlc);
    if (object != nullptr)
        set_payload(object, &event);
    return object;
}
