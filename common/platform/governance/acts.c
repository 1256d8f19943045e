#include "common/platform/governance/acts.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/kernel_schema.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/rights.h"

void acts_release(struct acts *acts)
{
    for (uint32_t i = 0; i < acts->n; i++)
        free((void *)(uintptr_t)acts->events[i].data);
    free(acts->events);
    *acts = (struct acts){0};
}

static void append(struct acts *acts, struct span event)
{
    acts->events = mem_resize(acts->events, (acts->n + 1) * sizeof(*acts->events));
    acts->events[acts->n++] =
        span_of(memcpy(mem_new(event.size, 1), event.data, event.size), event.size);
}

struct acts acts_copy(const struct acts *acts)
{
    struct acts copy = {0};

    for (uint32_t i = 0; i < acts->n; i++)
        append(&copy, acts->events[i]);
    return copy;
}

static struct span encode(enum event_type type, const union event_payload *payload,
                          uint8_t room[EVENT_BYTES_MAX])
{
    struct event_head head = {.type = type};

    MUST(kernel_schema_digest(kernel_schema_of(event_info(type)->name)->text, &head.schema) ==
         APM_OK);
    return span_of(room, event_encode(&head, payload, room, EVENT_BYTES_MAX));
}

void acts_add(struct acts *acts, enum event_type type, const union event_payload *payload)
{
    UNCLEARED uint8_t room[EVENT_BYTES_MAX];
    const struct span event = encode(type, payload, room);

    MUST(event.size > 0);
    append(acts, event);
}

static bool decode(struct span event, struct root_act *act)
{
    struct wire_event record;

    if (wire_decode_as(WIRE_event, event, &record) != WIRE_OK)
        return false;
    act->type = event_type_of(record.type);
    return act->type != EVENT_NONE && event_info(act->type)->status == EVENT_IMPLEMENTED &&
           event_payload_decode(act->type, record.payload, &act->payload).verdict == PAYLOAD_OK;
}

struct root_act acts_at(const struct acts *acts, uint32_t i)
{
    struct root_act act;

    MUST(i < acts->n && decode(acts->events[i], &act));
    return act;
}

json_t *acts_to_json(const struct acts *acts)
{
    json_t *json = json_array();

    for (uint32_t i = 0; i < acts->n; i++) {
        (void)json_array_append_new(json, json_of_span_hex(acts->events[i]));
    }
    return json;
}

static bool read_record(const json_t *hex, struct acts *acts)
{
    const size_t size = json_string_length(hex) / 2;
    UNCLEARED uint8_t bytes[EVENT_BYTES_MAX];

    if (size == 0 || size > sizeof(bytes) || !hex_decode(json_string_value(hex), size, bytes))
        return false;
    append(acts, span_of(bytes, size));
    return true;
}

static bool is_well_formed(struct span event)
{
    UNCLEARED uint8_t room[EVENT_BYTES_MAX];
    struct root_act act;

    return decode(event, &act) && span_eq(event, encode(act.type, &act.payload, room)) &&
           (act.type != EVENT_CapabilityGranted ||
            rights_are_valid(&act.payload.CapabilityGranted.rights)) &&
           (act.type != EVENT_CapabilityAmended ||
            rights_are_valid(&act.payload.CapabilityAmended.rights));
}

static enum apm_err read_all(const json_t *json, const struct hash *expected, struct acts *acts,
                             struct error_detail *detail)
{
    if (json_array_size(json) == 0 || json_array_size(json) > ACTS_MAX)
        return explain(
            detail, APM_ERR_BAD_INPUT,
            "acts: must list the 1 to %u events that are approved: get the proposal again",
            ACTS_MAX);
    for (size_t i = 0; i < json_array_size(json); i++)
        if (!read_record(json_array_get(json, i), acts) || !is_well_formed(acts->events[i]))
            return explain(
                detail, APM_ERR_BAD_INPUT,
                "acts: act %zu is not as `apm2 namespace plan` writes it: get the proposal again",
                i + 1);
    const struct hash found = bundle_events_hash(acts->events, acts->n);
    if (!hash_eq(&found, expected))
        return explain(detail, APM_ERR_BAD_INPUT,
                       "acts: they were changed after the proposal was made: get it again");
    return APM_OK;
}

enum apm_err acts_from_json(const json_t *json, const struct hash *expected, struct acts *ret_acts,
                            struct error_detail *ret_detail)
{
    struct acts acts = {0};
    const enum apm_err err = read_all(json, expected, &acts, ret_detail);

    if (err == APM_OK)
        *ret_acts = acts;
    else
        acts_release(&acts);
    return err;
}
