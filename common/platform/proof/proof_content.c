/* The bundle, derived event or value that a proof carries. Events are shown without the tables of
 * event types, so that every verifier shows them alike, also those of later versions. */
#include "common/platform/proof/proof.h"
#include "common/platform/proof/proof_content.h"

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/pure/schema/value.h"
#include <string.h>

constexpr unsigned DATA_DEPTH_MAX = 16;
constexpr unsigned DATA_ITEMS_MAX = 4096;

static json_t *hex_json(struct span bytes)
{
    return json_of_span_hex(bytes);
}

/* These return nullptr for what a plain payload does not hold. */
static json_t *word_json(struct span text)
{
    return claim_is_word(text, SIZE_MAX) ? json_stringn((const char *)text.data, text.size)
                                         : nullptr;
}

static json_t *read_words(struct reader *reader)
{
    json_t *list = json_array();

    for (uint32_t n = reader_array(reader, EVENT_LIST_MAX); n > 0; n--) {
        if (json_array_append_new(list, word_json(reader_str(reader, SIZE_MAX))) != 0) {
            json_decref(list);
            return nullptr;
        }
    }
    return list;
}

/* Other control characters suggest that the bytes are no text. */
static json_t *text_json(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if ((text.data[i] < ' ' || text.data[i] == 0x7f) && text.data[i] != '\n')
            return nullptr;
    return json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);
}

static json_t *read_data(struct reader *reader, uint32_t depth);

static json_t *read_data_items(struct reader *reader, bool is_map, uint32_t depth)
{
    const uint32_t n = (is_map ? reader_map : reader_array)(reader, DATA_ITEMS_MAX);
    json_t *json = is_map ? json_object() : json_array();
    bool is_plain = depth > 0;

    for (uint32_t i = 0; i < n && is_plain; i++) {
        const struct span key = is_map ? reader_str(reader, SIZE_MAX) : (struct span){0};
        is_plain = is_map
                       ? reader->verdict == WIRE_OK && memchr(key.data, 0, key.size) == nullptr &&
                             json_object_setn_new(json, (const char *)key.data, key.size,
                                                  read_data(reader, depth - 1)) == 0
                       : json_array_append_new(json, read_data(reader, depth - 1)) == 0;
    }
    if (is_plain && (!is_map || json_object_size(json) == n))
        return json;
    json_decref(json);
    return nullptr;
}

/* The data of a step or a typed object. Only a name with U+0000 has no form that all parsers read.
 */
static json_t *read_data(struct reader *reader, uint32_t depth)
{
    enum reader_type type = reader_peek(reader);

    if (type == READER_MAP || type == READER_ARRAY)
        return read_data_items(reader, type == READER_MAP, depth);
    if (type == READER_STR) {
        const struct span text = reader_str(reader, SIZE_MAX);
        return json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);
    }
    if (type == READER_BOOL)
        return json_boolean(reader_bool(reader));
    if (type == READER_NIL) {
        reader_skip(reader, 1);
        return json_null();
    }
    const struct value_number number = value_read_number(reader);
    return number.is_real ? json_real(number.real) : json_integer(number.whole);
}

static json_t *read_value(struct reader *reader)
{
    enum reader_type type = reader_peek(reader);

    if (type == READER_MAP)
        return read_data(reader, DATA_DEPTH_MAX);
    if (type == READER_STR)
        return word_json(reader_str(reader, SIZE_MAX));
    if (type == READER_BIN)
        return hex_json(reader_bin(reader, SIZE_MAX));
    if (type == READER_ARRAY)
        return read_words(reader);
    uint64_t number = reader_u64(reader);
    return number <= PROOF_NUMBER_MAX ? json_integer((json_int_t)number) : nullptr;
}

static json_t *payload_json(struct span payload)
{
    struct reader reader = reader_of(payload);
    uint32_t n = reader_map(&reader, EVENT_LIST_MAX);
    json_t *json = json_object();
    bool is_plain = true;

    for (uint32_t i = 0; i < n && is_plain; i++) {
        const struct span key = reader_str(&reader, SIZE_MAX);
        is_plain =
            claim_is_word(key, SIZE_MAX) &&
            json_object_setn_new(json, (const char *)key.data, key.size, read_value(&reader)) == 0;
    }
    if (is_plain && reader_is_done(&reader) && json_object_size(json) == n)
        return json;
    json_decref(json);
    return nullptr;
}

/* Sets `name` to `plain`, or if that is nullptr `hex_name` to the bytes. */
static void set_either(json_t *object, const char *name, json_t *plain, const char *hex_name,
                       struct span bytes)
{
    MUST(json_object_set_new(object, plain != nullptr ? name : hex_name,
                             plain != nullptr ? plain : hex_json(bytes)) == 0);
}

static bool add_event(json_t *events, struct span bytes)
{
    struct wire_event event;

    if (wire_decode_as(WIRE_event, bytes, &event) != WIRE_OK)
        return false;
    json_t *json = json_object();
    set_either(json, "type", word_json(event.type), "type_hex", event.type);
    set_either(json, "payload", payload_json(event.payload), "payload_hex", event.payload);
    return json_array_append_new(events, json) == 0;
}

/* Only a claim that includes the bundle's first outcome shows that T0's approval was accepted. */
static void add_t0(json_t *json, const struct bundle_view *bundle, const struct claim *claim)
{
    const bool is_accepted = claim->position == 0 && claim->codes[0] == OUTCOME_APPLIED;

    if (bundle_first_type(bundle) == EVENT_RootActsApproved)
        MUST(json_object_set_new(json, is_accepted ? "acts_for" : "submitted_for",
                                 json_string(JOINT_ROOT_TEXT)) == 0);
}

static bool add_bundle(json_t *json, json_t *events, const struct proof *proof)
{
    const struct claim *claim = &proof->claim;
    uint64_t end = claim->position + claim->n_codes;
    struct bundle_view bundle;
    struct span event;
    size_t cursor = 0;

    if (bundle_skim(proof->content, &proof->chain, &bundle) != BUNDLE_OK ||
        (claim->kind == CLAIM_BUNDLE ? bundle.events.n != end : bundle.events.n < end))
        return false;
    MUST(json_object_set_new(json, "actor", json_of_hex(bundle.body.actor.b, sizeof(struct key))) ==
         0);
    add_t0(json, &bundle, claim);
    for (uint64_t i = 0; i < end && blobs_next(&bundle.events, &cursor, &event); i++)
        if (i >= claim->position && !add_event(events, event))
            return false;
    return true;
}

static bool add_derived(json_t *events, const struct proof *proof)
{
    const struct hash subject = ledger_derived_subject(proof->content);

    return proof->claim.kind == CLAIM_RECORD && hash_eq(&subject, &proof->claim.subject) &&
           add_event(events, proof->content);
}

static json_t *value_json(struct span value, bool is_typed)
{
    struct reader reader = reader_of(value);
    json_t *data = is_typed ? read_data(&reader, DATA_DEPTH_MAX) : nullptr;
    json_t *json = json_pack("{s:o, s:o*, s:O*}", "value_base64", proof_base64_json(value), "value",
                             text_json(value), "data", reader_is_done(&reader) ? data : nullptr);

    json_decref(data);
    return json;
}

json_t *proof_content_json(const struct proof *proof)
{
    const struct hash id = hash_bytes(proof->content);

    if (proof->claim.kind == CLAIM_OBJECT)
        return hash_eq(&id, &proof->claim.object.value)
                   ? value_json(proof->content, proof->claim.object.state[0] != 0)
                   : nullptr;
    json_t *json = json_object(), *events = json_array();
    bool is_own = hash_eq(&id, &proof->claim.subject) ? add_bundle(json, events, proof)
                                                      : add_derived(events, proof);

    MUST(json_object_set_new(json, "events", events) == 0);
    if (is_own)
        return json;
    json_decref(json);
    return nullptr;
}

static void list_other_events(const struct proof *proof, json_t *others)
{
    struct bundle_view bundle;
    struct span event;
    uint64_t position = 0;

    if (proof->claim.kind != CLAIM_RECORD ||
        bundle_skim(proof->content, &proof->chain, &bundle) != BUNDLE_OK ||
        bundle_first_type(&bundle) == EVENT_RootActsApproved)
        return;
    for (size_t cursor = 0; blobs_next(&bundle.events, &cursor, &event); position++) {
        json_t *one = json_array();
        const bool is_read = add_event(one, event);
        const json_t *json = json_array_get(one, 0);
        if (position != proof->claim.position)
            json_array_append_new(
                others,
                json_pack("{s:s, s:s}", "type", is_read ? json_text(json, "type") : "", "resource",
                          json_text(json_object_get(json, "payload"), "resource")));
        json_decref(one);
    }
}

json_t *proof_other_events(const char *text)
{
    json_t *file = json_loads(text, JSON_ALLOW_NUL, nullptr), *others = json_array();
    struct proof *proof = proof_from_json(file, &(struct error_detail){""});

    if (proof != nullptr)
        list_other_events(proof, others);
    proof_destroy(&proof);
    json_decref(file);
    return others;
}
