#include "common/platform/schema/step_json.h"

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/schema/value_json.h"

struct member {
    const char *name;
    enum event_kind kind;
    uint64_t min, max;
    size_t offset;
};

#define MEMBER(name, kind, min, max)                                                               \
    {#name, EVENT_KIND_##kind, min, max, offsetof(struct step_envelope, name)}

/* All but `data` and `vote`. */
static const struct member members[] = {
    MEMBER(resource, str, 1, EVENT_RESOURCE_MAX),   MEMBER(state, str, 1, ID_BYTES_MAX),
    MEMBER(if_revision, u64, 0, EVENT_TIME_MAX_MS), MEMBER(if_digest, hash, 32, 32),
    MEMBER(lease, str, 1, EVENT_RESOURCE_MAX),      MEMBER(lease_id, hash, 32, 32),
    MEMBER(ttl_ms, u64, 1, EVENT_TTL_MAX_MS),       MEMBER(before_ms, u64, 1, EVENT_TIME_MAX_MS),
    MEMBER(request, u64, 1, EVENT_TIME_MAX_MS),
};

static struct event_field field_of(const struct member *member)
{
    return (struct event_field){.name = member->name,
                                .kind = member->kind,
                                .min = member->min,
                                .max = member->max,
                                .offset = member->offset};
}

/* ---- reading ---- */

static enum apm_err read_vote(const json_t *value, struct step_envelope *envelope,
                              struct error_detail *ret_detail)
{
    envelope->vote = step_vote_named(json_span(value));
    return envelope->vote != STEP_VOTE_NONE
               ? APM_OK
               : explain(ret_detail, APM_ERR_BAD_INPUT,
                         "payload.vote: must be \"yes\" or \"no\", or \"retract\" or \"cancel\"");
}

static enum apm_err read_member(const char *name, const json_t *value,
                                struct step_envelope *envelope, struct error_detail *ret_detail)
{
    if (strcmp(name, "data") == 0)
        return APM_OK;
    if (strcmp(name, "vote") == 0)
        return read_vote(value, envelope, ret_detail);
    for (size_t i = 0; i < N_ELEMENTS(members); i++) {
        const struct event_field field = field_of(&members[i]);
        if (strcmp(field.name, name) == 0)
            return event_json_read_scalar(&field, value, envelope, ret_detail);
    }
    return explain(ret_detail, APM_ERR_BAD_INPUT,
                   "payload.%.64s: a step has no such member; its own fields go into payload.data",
                   name);
}

/* Without its data. */
static enum apm_err read_envelope(json_t *payload, struct step_envelope *envelope,
                                  struct error_detail *ret_detail)
{
    const char *name;
    json_t *value;

    *envelope = (struct step_envelope){.has_if_revision =
                                           json_object_get(payload, "if_revision") != nullptr};
    if (json_object_get(payload, "resource") == nullptr)
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "payload.resource: missing; a step of a registered type names its object");
    json_object_foreach(payload, name, value)
    {
        enum apm_err err = read_member(name, value, envelope, ret_detail);
        if (err != APM_OK)
            return err;
    }
    return APM_OK;
}

/* The data may hold zeros, so the parser allows them in every string. */
static bool has_zero(const json_t *text)
{
    return json_is_string(text) && strlen(json_string_value(text)) != json_string_length(text);
}

bool step_json_is_step(const json_t *event)
{
    const json_t *type = json_object_get(event, "type");

    return step_name_is_valid(json_span(type)) && !has_zero(type);
}

enum apm_err step_json_address(const json_t *event, struct step_address *ret_address,
                               struct error_detail *ret_detail)
{
    const json_t *space = json_object_get(event, "namespace");
    json_t *payload = json_object_get(event, "payload");
    char checked[ID_BYTES_MAX + 1];
    struct step_envelope envelope;

    if (has_zero(space))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "namespace: must not contain a zero");
    enum apm_err err = event_json_read_frame(event, checked, ret_detail);
    if (err == APM_OK)
        err = read_envelope(payload, &envelope, ret_detail);
    if (err == APM_OK)
        *ret_address = (struct step_address){
            .event = json_string_value(json_object_get(event, "type")),
            .space = space != nullptr ? json_string_value(space) : NAMESPACE_KERNEL,
            .resource = json_string_value(json_object_get(payload, "resource")),
        };
    return err;
}

static bool append_envelope(const struct step_envelope *envelope, struct buf *ret_bytes)
{
    size_t capacity = envelope->data.size + STEP_ENVELOPE_BYTES_MAX;
    uint8_t *out = buf_reserve(ret_bytes, capacity);
    size_t size = out != nullptr ? step_envelope_encode(envelope, out, capacity) : 0;

    if (size > 0)
        buf_grow(ret_bytes, size);
    return size > 0;
}

enum apm_err step_json_envelope(const json_t *event, const struct definition *definition,
                                struct buf *ret_bytes, struct error_detail *ret_detail)
{
    const json_t *name = json_object_get(event, "type");
    json_t *payload = json_object_get(event, "payload");
    struct step_envelope envelope;
    struct buf data;

    buf_init(&data, EVENT_BYTES_MAX);
    enum apm_err err = read_envelope(payload, &envelope, ret_detail);
    if (err == APM_OK)
        err = definition_payload_of_json(definition, json_string_value(name),
                                         json_object_get(payload, "data"), &data, ret_detail);
    if (err == APM_OK) {
        const uint32_t passes =
            definition_passes(definition, definition_find_step(definition, json_span(name)));
        envelope.passes = passes > 1 ? passes : 0;
        envelope.data = buf_span(&data);
        if (!append_envelope(&envelope, ret_bytes))
            err = explain(ret_detail, APM_ERR_TOO_LARGE, "payload: too large for one event");
    }
    buf_release(&data);
    return err;
}

/* ---- showing ---- */

/* nullptr: its data is not JSON. */
static json_t *envelope_json(const struct step_envelope *envelope)
{
    json_t *data = json_of_value(step_data(envelope));
    json_t *json = data != nullptr ? json_object() : nullptr;

    for (size_t i = 0; json != nullptr && i < N_ELEMENTS(members); i++) {
        const struct event_field field = field_of(&members[i]);
        const void *value = (const uint8_t *)envelope + field.offset;
        if (event_field_is_given(&field, value) ||
            (value == &envelope->if_revision && envelope->has_if_revision))
            (void)json_object_set_new(json, field.name, event_json_of_field(field.kind, value));
    }
    if (envelope->vote != STEP_VOTE_NONE)
        (void)json_object_set_new(json, "vote", json_string(step_vote_name(envelope->vote)));
    (void)json_object_set_new(json, "data", data);
    return json;
}

json_t *step_or_event_json(struct span event)
{
    json_t *json = event_json_of(event);
    struct step_envelope envelope;
    struct wire_event record;

    if (!step_json_is_step(json) || wire_decode_as(WIRE_event, event, &record) != WIRE_OK ||
        step_envelope_decode(record.payload, &envelope).verdict != PAYLOAD_OK)
        return json;
    if (json_object_set_new(json, "payload", envelope_json(&envelope)) == 0)
        (void)json_object_del(json, "payload_hex");
    return json;
}
