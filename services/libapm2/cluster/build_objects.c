#include "services/libapm2/cluster/build_objects.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "common/pure/object/object_edit.h"

static_assert(APM2_LARGE_VALUE_BYTES_MAX == OBJECT_VALUE_MAX &&
                  APM2_LARGE_CHANGES_MAX == OBJECT_WRITES_MAX &&
                  APM2_RANGE_OBJECTS_MAX == OBJECT_RANGE_MAX,
              "apm2_objects.h states the limits");

#define STEP_TEXT_BYTES_MAX (1u * MIB)
/* What an ObjectsChanged and each of its edits take beside names and values, generously. */
constexpr unsigned EVENT_HEAD_BYTES_MAX = 256;
constexpr unsigned EDIT_HEAD_BYTES_MAX = 192;

bool object_name_check(const char *name, size_t max, const char *what,
                       struct apm2_error_detail *ret_detail)
{
    char text[128];

    if (object_name_is_valid(log_text(name), max))
        return true;
    (void)snprintf(text, sizeof(text), "%s must be 1 to %zu printable ASCII characters, no blanks",
                   what, max);
    return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, text);
}

bool space_name_check(const char *space, struct apm2_error_detail *ret_detail)
{
    const struct span name = log_text(space);

    return (name.size > 0 && name.size <= ID_BYTES_MAX && utf8_is_valid(name)) ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a namespace's name is text of 1 to 64 bytes");
}

static bool check_lease(const char *lease, const uint8_t *id, struct apm2_error_detail *ret_detail)
{
    if (lease == nullptr)
        return id == nullptr ||
               apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a lease's id needs the lease's resource");
    return object_name_check(lease, EVENT_RESOURCE_MAX, "a lease's resource", ret_detail);
}

/* ---- transactions ---- */

static bool add_change(const struct apm2_change *change, struct object_edits *edits,
                       struct apm2_error_detail *ret_detail)
{
    struct object_edit *edit = &edits->list[edits->n++];

    *edit = (struct object_edit){.action = OBJECT_DELETE, .name = log_text(change->name)};
    if (!object_name_check(change->name, OBJECT_NAME_MAX, "an object's name", ret_detail))
        return false;
    if (change->is_delete)
        return true;
    if (change->value_size > OBJECT_VALUE_MAX)
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE, "a value may have 1572864 bytes at most");
    if (change->value == nullptr && change->value_size > 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a value has a size, and is NULL");
    edit->action = OBJECT_PUT;
    edit->value = span_of(change->value, change->value_size);
    edit->lease = log_text(change->lease);
    if (change->lease_id != nullptr)
        memcpy(edit->lease_id.b, change->lease_id, sizeof(edit->lease_id.b));
    return check_lease(change->lease, change->lease_id, ret_detail);
}

/* An expectation about a name that is written goes into that edit, which costs less. */
static struct object_edit *edit_for(const struct apm2_expectation *expectation,
                                    struct object_edits *edits)
{
    const struct span name = log_text(expectation->name);

    for (uint32_t i = 0; i < edits->n; i++)
        if (!edits->list[i].has_if_revision && span_eq(edits->list[i].name, name))
            return &edits->list[i];
    struct object_edit *edit = &edits->list[edits->n++];
    *edit = (struct object_edit){.action = OBJECT_EXPECT, .name = name};
    return edit;
}

static bool add_expectation(const struct apm2_expectation *expectation, struct object_edits *edits,
                            struct apm2_error_detail *ret_detail)
{
    struct object_edit *edit = edit_for(expectation, edits);

    edit->has_if_revision = true;
    edit->if_revision = expectation->revision;
    if (expectation->revision > OBJECT_REVISION_MAX)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a revision is below 2^53");
    return object_name_check(expectation->name, OBJECT_NAME_MAX, "an object's name", ret_detail);
}

static struct object_edit edit_of_range(const struct apm2_range_expectation *range)
{
    return (struct object_edit){.action = OBJECT_EXPECT_RANGE,
                                .name = log_text(range->from),
                                .has_if_revision = true,
                                .if_revision = range->revision,
                                .to = log_text(range->to),
                                .count = range->count};
}

static bool list_edits(const struct apm2_transaction *transaction, struct object_edits *edits,
                       struct apm2_error_detail *ret_detail)
{
    uint32_t n_deletes =
        transaction->size >= sizeof(*transaction) ? transaction->n_range_deletes : 0;
    bool is_good = true;

    edits->n = 0;
    if ((uint64_t)transaction->n_changes + n_deletes > APM2_LARGE_CHANGES_MAX ||
        (uint64_t)transaction->n_expectations + transaction->n_ranges > APM2_LARGE_CHANGES_MAX)
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                         "a transaction may have 128 expectations and 128 changes at most");
    if (transaction->before_ms > EVENT_TIME_MAX_MS)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "before_ms is below 2^53");
    for (uint32_t i = 0; is_good && i < transaction->n_changes; i++)
        is_good = add_change(&transaction->changes[i], edits, ret_detail);
    for (uint32_t i = 0; is_good && i < transaction->n_expectations; i++)
        is_good = add_expectation(&transaction->expectations[i], edits, ret_detail);
    for (uint32_t i = 0; i < transaction->n_ranges; i++)
        edits->list[edits->n++] = edit_of_range(&transaction->ranges[i]);
    for (uint32_t i = 0; i < n_deletes; i++) {
        const struct apm2_range_delete *range = &transaction->range_deletes[i];
        edits->list[edits->n++] = (struct object_edit){.action = OBJECT_DELETE_RANGE,
                                                       .name = log_text(range->from),
                                                       .to = log_text(range->to),
                                                       .count = range->count_max};
    }
    const char *flaw = is_good ? object_edits_repetition(edits) : nullptr;
    return is_good && (flaw == nullptr || apm2_fail(ret_detail, APM_ERR_BAD_INPUT, flaw));
}

/* Asking for the maximum each time would make the allocator sort and trim its heap. */
static size_t event_bytes_at_most(const struct object_edits *edits)
{
    size_t size = EVENT_HEAD_BYTES_MAX;

    for (const struct object_edit *edit = edits->list; edit < edits->list + edits->n; edit++)
        size += EDIT_HEAD_BYTES_MAX + edit->name.size + edit->value.size + edit->lease.size +
                edit->to.size;
    return size < LARGE_EVENT_BYTES_MAX ? size : LARGE_EVENT_BYTES_MAX;
}

struct event_head event_head_now(struct apm2_cluster *cluster, enum event_type type)
{
    const struct hlc stamp = hlc_now(&cluster->hlc, io_wall_ms());

    return (struct event_head){type, cluster->genesis->digests[type], stamp.wall_ms, stamp.counter};
}

/* nullptr: it is too large for this type. */
static struct apm2_event *encode_edits(struct apm2_cluster *cluster, const char *space,
                                       enum event_type type, const struct object_edits *edits,
                                       uint64_t before_ms)
{
    const struct event_head head = event_head_now(cluster, type);
    size_t capacity = event_bytes_at_most(edits);
    uint8_t *room = mem_resize(nullptr, capacity);
    struct apm2_event *event = event_with_room(space, capacity);
    struct writer writer = writer_of(room, capacity);

    object_edits_write(edits, &writer);
    const union event_payload payload = {.ObjectsChanged = {span_of(room, writer.size), before_ms}};
    event->size = writer.overflow ? 0 : event_encode(&head, &payload, event->bytes, capacity);
    if (event->size == 0 || event->size > event_bytes_max(type))
        apm2_event_free(&event);
    free(room);
    return event;
}

struct apm2_event *edits_event(struct apm2_cluster *cluster, const char *space,
                               const struct object_edits *edits, uint64_t before_ms,
                               struct apm2_error_detail *ret_detail)
{
    struct apm2_event *event = nullptr;

    if (object_edits_flaw(edits, SMALL_EDITS_MAX) == nullptr)
        event = encode_edits(cluster, space, EVENT_ObjectsChanged, edits, before_ms);
    if (event != nullptr)
        return event;
    const char *flaw = object_edits_flaw(edits, OBJECT_EDITS_MAX);
    if (flaw != nullptr) {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT, flaw);
        return nullptr;
    }
    event = encode_edits(cluster, space, EVENT_ObjectsTransacted, edits, before_ms);
    if (event == nullptr)
        (void)apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                        "a transaction may have 1792 KiB at most, with its names; divide it");
    return event;
}

struct apm2_event *transaction_event(struct apm2_cluster *cluster, const char *space,
                                     const struct apm2_transaction *transaction,
                                     struct apm2_error_detail *ret_detail)
{
    UNCLEARED struct object_edits edits;

    if (!space_name_check(space, ret_detail) || !list_edits(transaction, &edits, ret_detail))
        return nullptr;
    return edits_event(cluster, space, &edits, transaction->before_ms, ret_detail);
}

/* ---- steps ---- */

static void set_if(json_t *object, bool is_given, const char *name, json_t *value)
{
    if (is_given)
        MUST(json_object_set(object, name, value) == 0);
    json_decref(value);
}

static json_t *parse(struct span text, struct error_detail *ret_detail)
{
    json_t *json = nullptr;

    if (text.size > STEP_TEXT_BYTES_MAX) {
        (void)explain(ret_detail, APM_ERR_TOO_LARGE, "more than 1 MiB of text");
        return nullptr;
    }
    return json_input_parse(text, JSON_INPUT_DENSE | JSON_INPUT_NUL, &json, ret_detail) == APM_OK
               ? json
               : nullptr;
}

static bool check_step(const char *space, const struct apm2_step *step,
                       struct apm2_error_detail *ret_detail)
{
    if (!space_name_check(space, ret_detail) ||
        !object_name_check(step->name, EVENT_RESOURCE_MAX, "a typed object's name", ret_detail) ||
        !object_name_check(step->event, ID_BYTES_MAX, "a step's name", ret_detail) ||
        (step->state != nullptr &&
         !object_name_check(step->state, ID_BYTES_MAX, "a state's name", ret_detail)) ||
        !check_lease(step->lease, step->lease_id, ret_detail))
        return false;
    return step_name_is_valid(log_text(step->event)) ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                     "this is no step of a registered type; their names have a dot, as in "
                     "shop.Placed");
}

json_t *step_event_json(const char *space, const struct apm2_step *step,
                        struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    char text[sizeof(ret_detail->text)];

    if (!check_step(space, step, ret_detail))
        return nullptr;
    json_t *data =
        step->payload != nullptr ? parse(log_text(step->payload), &detail) : json_object();
    if (data == nullptr) {
        (void)snprintf(text, sizeof(text), "the step's data: %.280s", detail.text);
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT, text);
        return nullptr;
    }
    json_t *payload = json_pack("{s:s, s:o, s:s*, s:s*}", "resource", step->name, "data", data,
                                "state", step->state, "lease", step->lease);
    set_if(payload, step->has_condition, "if_revision",
           json_integer((json_int_t)step->if_revision));
    set_if(payload, step->ttl_ms != 0, "ttl_ms", json_integer((json_int_t)step->ttl_ms));
    if (step->lease_id != nullptr)
        set_if(payload, true, "lease_id", json_of_hex(step->lease_id, APM2_HASH_BYTES));
    return json_pack("{s:s, s:s, s:o}", "type", step->event, "namespace", space, "payload",
                     payload);
}

json_t *step_json_read(struct span text)
{
    struct error_detail ignored;
    json_t *json = parse(text, &ignored);

    if (step_json_is_step(json))
        return json;
    json_decref(json);
    return nullptr;
}

static struct apm2_event *wrap_envelope(struct apm2_cluster *cluster, const struct known_type *type,
                                        const char *name, struct span envelope)
{
    const struct hlc stamp = hlc_now(&cluster->hlc, io_wall_ms());
    const struct step_head head = {log_text(name), type->digest, stamp.wall_ms, stamp.counter};
    uint8_t *out = mem_resize(nullptr, EVENT_BYTES_MAX);
    size_t size = step_event_encode(&head, envelope, out, EVENT_BYTES_MAX);

    MUST(size > 0); /* the data has 32 KiB at most */
    struct apm2_event *event = event_of_record(type->space, span_of(out, size));
    free(out);
    return event;
}

struct apm2_event *step_event(struct apm2_cluster *cluster, const json_t *step,
                              struct apm2_error_detail *ret_detail)
{
    const struct known_type *type = nullptr;
    struct error_detail detail = {""};
    struct apm2_event *event = nullptr;
    struct step_address address;
    struct buf envelope;

    buf_init(&envelope, EVENT_BYTES_MAX);
    enum apm_err err = step_json_address(step, &address, &detail);
    if (err == APM_OK)
        type = known_types_find(&cluster->types, &address);
    if (type != nullptr)
        err = step_json_envelope(step, type->definition, &envelope, &detail);
    else if (err == APM_OK)
        err = explain(&detail, APM_ERR_BAD_INPUT,
                      "type: %.64s: its definition is not known here; see apm2_event_needs_type",
                      address.event);
    if (err == APM_OK && type != nullptr)
        event = wrap_envelope(cluster, type, address.event, buf_span(&envelope));
    else
        (void)apm2_fail(ret_detail, err, detail.text);
    buf_release(&envelope);
    return event;
}

char *apm2_event_needs_type(const struct apm2_cluster *cluster, const char *json, size_t n)
{
    json_t *step = step_json_read(span_of(json, n)), *question = nullptr;
    struct step_address address;
    struct error_detail ignored;

    if (step != nullptr && step_json_address(step, &address, &ignored) == APM_OK &&
        known_types_find(&cluster->types, &address) == nullptr)
        question = known_types_question(&address);
    char *args = json_dumps(question, JSON_COMPACT);
    json_decref(question);
    json_decref(step);
    return args;
}

bool apm2_cluster_learn_type(struct apm2_cluster *cluster, const char *space, const char *answer,
                             struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    enum apm_err err = known_types_learn(&cluster->types, space, answer, &detail);

    return err == APM_OK || apm2_fail(ret_detail, err, detail.text);
}
