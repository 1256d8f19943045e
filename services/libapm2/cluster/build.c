#include <endian.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/cost.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/cluster/build_objects.h"

/* Body, signature and headers beside the events themselves. */
constexpr unsigned BUNDLE_OVERHEAD_BYTES = 1024;
constexpr unsigned EVENT_OVERHEAD_BYTES = 5;

static bool schema_of(const void *context, enum event_type type, struct hash *ret_digest)
{
    const struct genesis *genesis = context;

    if (hash_is_zero(&genesis->digests[type]))
        return false;
    *ret_digest = genesis->digests[type];
    return true;
}

struct apm2_event *event_with_room(const char *space, size_t capacity)
{
    struct apm2_event *event = mem_resize(nullptr, sizeof(*event) + capacity);

    *event = (struct apm2_event){.size = 0};
    MUST(span_to_text(span_of(space, strlen(space)), event->space, sizeof(event->space)));
    return event;
}

struct apm2_event *event_of_record(const char *space, struct span record)
{
    struct apm2_event *event = event_with_room(space, record.size);

    memcpy(event->bytes, record.data, record.size);
    event->size = record.size;
    return event;
}

/* Takes the JSON. */
static bool new_step(struct apm2_cluster *cluster, json_t *step, struct apm2_event **ret_event,
                     struct apm2_error_detail *ret_detail)
{
    struct apm2_event *event = step_event(cluster, step, ret_detail);

    json_decref(step);
    if (event != nullptr)
        *ret_event = event;
    return event != nullptr;
}

bool apm2_event_new(struct apm2_cluster *cluster, const char *json, size_t n,
                    struct apm2_event **ret_event, struct apm2_error_detail *ret_detail)
{
    struct event_draft draft;
    struct error_detail detail = {""};
    struct hlc stamp = hlc_now(&cluster->hlc, io_wall_ms());
    struct event_json_context context = {
        .schema_of = schema_of,
        .context = cluster->genesis,
        .hlc_wall_ms = stamp.wall_ms,
        .hlc_counter = stamp.counter,
    };
    enum apm_err err = event_json_parse(span_of(json, n), &context, &draft, &detail);
    if (err != APM_OK) {
        json_t *step = step_json_read(span_of(json, n));
        return step != nullptr ? new_step(cluster, step, ret_event, ret_detail)
                               : apm2_fail(ret_detail, err, detail.text);
    }
    *ret_event = event_of_record(draft.space, span_of(draft.bytes, draft.size));
    return true;
}

struct apm2_event *apm2_event_of_record(const char *space, const uint8_t *bytes, size_t size)
{
    return event_of_record(space, span_of(bytes, size));
}

void apm2_event_free(struct apm2_event **event)
{
    free(*event);
    *event = nullptr;
}

const char *apm2_event_namespace(const struct apm2_event *event)
{
    return event->space;
}

size_t apm2_event_size(const struct apm2_event *event)
{
    return event->size + EVENT_OVERHEAD_BYTES;
}

uint32_t apm2_event_cost(const struct apm2_event *event)
{
    struct wire_event record;

    MUST(wire_decode_as(WIRE_event, span_of(event->bytes, event->size), &record) == WIRE_OK);
    const enum event_type type = event_type_of(record.type);
    return cost_of_event(type, event->size) + cost_surcharge(type, record.payload, UINT64_MAX);
}

uint32_t apm2_event_type(const struct apm2_event *event)
{
    struct wire_event record;

    if (wire_decode_as(WIRE_event, span_of(event->bytes, event->size), &record) != WIRE_OK)
        return EVENT_NONE;
    return event_type_of(record.type);
}

bool apm2_duration_read(const char *text, uint64_t *ret_ms, struct apm2_error_detail *ret_detail)
{
    struct error_detail detail;

    if (quantity_read(text, duration_units, ret_ms))
        return true;
    const char *flaw = quantity_flaw(text, duration_units);
    enum apm_err err = explain(&detail, APM_ERR_BAD_INPUT,
                               "\"%.64s\" is not a duration like " QUANTITY_DURATION_FORMS "%s%s",
                               text, flaw != nullptr ? ": " : "", flaw != nullptr ? flaw : "");
    return apm2_fail(ret_detail, err, detail.text);
}

uint64_t apm2_nonce(void)
{
    uint64_t nonce;
    io_random(&nonce, sizeof(nonce));
    return nonce;
}

uint64_t apm2_request_nonce(const char *request_id, uint32_t i)
{
    uint32_t number = htobe32(i); /* the same on all hosts */
    const struct span parts[] = {span_of(request_id, strlen(request_id)),
                                 span_of(&number, sizeof(number))};
    struct hash hash = hash_tagged("apm2/request/1", parts, N_ELEMENTS(parts));
    uint64_t nonce;

    memcpy(&nonce, hash.b, sizeof(nonce));
    return nonce;
}

/* Every event in one namespace; ret_size is what the bundle can take up at most. */
static bool measure(const struct apm2_event *const *events, uint32_t n, struct span *spans,
                    size_t *ret_size)
{
    size_t size = BUNDLE_OVERHEAD_BYTES;
    for (uint32_t i = 0; i < n; i++) {
        if (strcmp(events[i]->space, events[0]->space) != 0)
            return false;
        spans[i] = span_of(events[i]->bytes, events[i]->size);
        size += apm2_event_size(events[i]);
    }
    *ret_size = size;
    return true;
}

bool apm2_bundle_new(const struct apm2_cluster *cluster, const struct apm2_key *key,
                     const struct apm2_draft *wanted, struct apm2_bundle **ret_bundle,
                     struct apm2_error_detail *ret_detail)
{
    struct span spans[BUNDLE_EVENTS_MAX];
    const struct apm2_event *const *events = wanted->events;
    uint32_t n = wanted->n_events;
    size_t capacity = 0;
    if (n == 0 || n > BUNDLE_EVENTS_MAX)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a bundle holds 1 to 1000 events");
    if (!measure(events, n, spans, &capacity))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a bundle holds events of one namespace");

    struct bundle_draft draft = {
        .chain = cluster->genesis->chain,
        .space = span_of(events[0]->space, strlen(events[0]->space)),
        .actor = key->pair.public_key,
        .nonce = wanted->nonce,
        .expiry_height = wanted->expiry_height,
        .events = spans,
        .n_events = n,
    };
    uint8_t statement[BUNDLE_STATEMENT_BYTES];
    struct sig signature;
    bundle_statement(&draft, statement);
    if (!key_sign(key, span_of(statement, sizeof(statement)), &signature, ret_detail))
        return false;

    struct apm2_bundle *bundle = mem_resize(nullptr, sizeof(*bundle) + capacity);
    bundle->size = bundle_assemble(&draft, &signature, bundle->bytes, capacity);
    if (bundle->size == 0) {
        free(bundle);
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                         "the bundle is larger than 1 MiB: use fewer events");
    }
    const struct hash id = hash_bytes(span_of(bundle->bytes, bundle->size));
    memcpy(bundle->id, id.b, sizeof(bundle->id));
    *ret_bundle = bundle;
    return true;
}
