#include "common/platform/schema/definition_json.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/ssh_key.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "common/pure/schema/value.h"

static enum apm_err refuse(const struct schema_fault *fault, struct error_detail *detail)
{
    return explain(detail,
                   fault->flaw == SCHEMA_FLAW_TOO_LARGE ? APM_ERR_TOO_LARGE : APM_ERR_BAD_INPUT,
                   "%s", schema_fault_text(fault).text);
}

enum apm_err definition_of_bytes(struct span bytes, struct definition **ret_definition,
                                 struct error_detail *ret_detail)
{
    struct definition_room *room = mem_resize(nullptr, sizeof(*room));
    struct schema_fault fault;
    const struct definition *definition = definition_read(bytes, room, &fault);

    if (definition == nullptr) {
        free(room);
        return refuse(&fault, ret_detail);
    }
    *ret_definition = mem_resize(room, definition_size(definition));
    return APM_OK;
}

void definition_free(struct definition *definition)
{
    free(definition);
}

/* ---- from a file's spellings to the one that the bytes have ---- */

static bool convert_duration(json_t *lapse, struct schema_fault *fault)
{
    const json_t *after = json_object_get(lapse, "after");
    const char *text = value_json_word(after);
    uint64_t ms = 0;

    if (after == nullptr)
        return true;
    if (json_object_get(lapse, "after_ms") != nullptr)
        return schema_fail(fault, SCHEMA_FLAW_KEYWORD, "cannot stand beside after_ms");
    if (text == nullptr || !quantity_read(text, duration_units, &ms)) {
        const char *flaw = text != nullptr ? quantity_flaw(text, duration_units) : nullptr;
        return schema_fail(fault, SCHEMA_FLAW_KEYWORD,
                           "must be a duration in quotes, such as " QUANTITY_DURATION_FORMS "%s%s",
                           flaw != nullptr ? "; " : "", flaw != nullptr ? flaw : "");
    }
    if (ms == 0 || ms > DEFINITION_LAPSE_MAX_MS)
        return schema_fail(fault, SCHEMA_FLAW_KEYWORD, "must be from 1ms to 365d");
    MUST(json_object_set_new(lapse, "after_ms", json_integer((json_int_t)ms)) == 0);
    MUST(json_object_del(lapse, "after") == 0);
    return true;
}

static bool convert_durations(json_t *document, struct schema_fault *fault)
{
    const char *name;
    json_t *state;

    json_object_foreach(json_object_get(document, "states"), name, state)
    {
        if (convert_duration(json_object_get(state, "lapse"), fault))
            continue;
        (void)schema_fault_in(fault, "lapse.after");
        (void)schema_fault_in_field(fault, span_of(name, strlen(name)));
        return schema_fault_in(fault, "states");
    }
    return true;
}

static void convert_key_list(json_t *keys)
{
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *text = value_json_word(json_array_get(keys, i));
        struct key key;
        if (text != nullptr && (text_hex_read(text, sizeof(key.b), key.b) ||
                                ssh_key_read(span_of(text, strlen(text)), &key) == SSH_KEY_OK))
            MUST(json_array_set_new(keys, i, json_of_hex(key.b, sizeof(key.b))) == 0);
    }
}

static void convert_keys(json_t *document)
{
    const json_t *approvers = json_object_get(document, "approvers");
    const char *name;
    json_t *keys;

    convert_key_list(json_object_get(approvers, "keys"));
    json_object_foreach(json_object_get(approvers, "groups"), name, keys)
    {
        convert_key_list(keys);
    }
}

static void add_key(json_t *lists, const char *name, const struct key *key, bool is_sorted)
{
    if (json_object_get(lists, name) == nullptr)
        MUST(json_object_set_new(lists, name, json_array()) == 0);
    json_t *list = json_object_get(lists, name), *hex = json_of_hex(key->b, sizeof(key->b));
    size_t at = json_array_size(list);

    while (is_sorted && at > 0 &&
           strcmp(json_string_value(json_array_get(list, at - 1)), json_string_value(hex)) > 0)
        at--;
    MUST(json_array_insert_new(list, at, hex) == 0);
}

static void replace_keys(json_t *approvers, const struct definition_options *options)
{
    json_t *lists = approvers;

    (void)json_object_del(approvers, "keys");
    (void)json_object_del(approvers, "groups");
    if (options->groups != nullptr) {
        lists = json_object();
        MUST(json_object_set_new(approvers, "groups", lists) == 0);
    }
    for (uint32_t i = 0; i < options->n_approvers; i++)
        add_key(lists, options->groups != nullptr ? options->groups[i].text : "keys",
                &options->approvers[i], options->sorts_approvers);
}

/* What is allowed stays unsaid, so that older rules and programs can read the definition. */
static void set_choice(json_t *approvers, const char *name, enum definition_choice choice)
{
    if (choice == CHOICE_BARRED)
        MUST(json_object_set_new(approvers, name, json_false()) == 0);
    else if (choice == CHOICE_ALLOWED)
        (void)json_object_del(approvers, name);
}

static void set_approvers(json_t *document, const struct definition_options *options)
{
    if (options->n_approvers == 0 && options->need == 0 && options->veto == CHOICE_KEPT &&
        options->own_member == CHOICE_KEPT)
        return;
    if (!json_is_object(json_object_get(document, "approvers")))
        MUST(json_object_set_new(document, "approvers", json_object()) == 0);

    json_t *approvers = json_object_get(document, "approvers");
    if (options->need > 0)
        MUST(json_object_set_new(approvers, "need", json_integer(options->need)) == 0);
    if (options->n_approvers > 0)
        replace_keys(approvers, options);
    set_choice(approvers, "veto", options->veto);
    set_choice(approvers, "own_member", options->own_member);
}

/* False: no step needs approval. */
static bool set_expiry(json_t *document, const struct definition *definition, uint64_t expires_ms)
{
    uint32_t voting = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        voting |= step.needs_approval ? step.from : 0;
    }
    for (uint32_t i = 0; i < definition_n_states(definition); i++) {
        const struct span name = definition_state(definition, i).name;
        const json_t *state = json_object_getn(json_object_get(document, "states"),
                                               (const char *)name.data, name.size);
        if ((voting & DEFINITION_BIT(i)) != 0)
            MUST(json_object_set_new(json_object_get(state, "lapse"), "after_ms",
                                     json_integer((json_int_t)expires_ms)) == 0);
    }
    return voting != 0;
}

static enum apm_err compile(const json_t *document, struct definition **ret_definition,
                            struct error_detail *detail)
{
    struct error_detail why = {""};
    struct buf bytes;

    buf_init(&bytes, DEFINITION_BYTES_MAX);
    enum apm_err err = value_of_json_document(document, &bytes, &why);
    if (err == APM_OK)
        err = definition_of_bytes(buf_span(&bytes), ret_definition, detail);
    else
        (void)explain(detail, err, "the definition %s; simplify it, or split the type", why.text);
    buf_release(&bytes);
    return err;
}

static enum apm_err compile_with(json_t *document, const struct definition_options *options,
                                 struct definition **ret_definition, struct error_detail *detail)
{
    struct definition *definition = nullptr;
    struct schema_fault fault;

    if (!convert_durations(document, &fault))
        return refuse(&fault, detail);
    convert_keys(document);
    set_approvers(document, options);
    if (options->expires_ms == 0)
        return compile(document, ret_definition, detail);

    enum apm_err err = compile(document, &definition, detail);
    if (err != APM_OK)
        return err;
    const bool has_votes = set_expiry(document, definition, options->expires_ms);
    definition_free(definition);
    return has_votes ? compile(document, ret_definition, detail)
                     : explain(detail, APM_ERR_BAD_INPUT,
                               "no step has `approval`, so there is no request that could expire");
}

enum apm_err definition_of_json(const json_t *json, const struct definition_options *options,
                                struct definition **ret_definition, struct error_detail *ret_detail)
{
    static const struct definition_options none = {0};

    if (!json_is_object(json))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "a definition is one JSON object with `type`, `states` and `steps`");

    json_t *document = json_deep_copy(json);
    enum apm_err err =
        compile_with(document, options != nullptr ? options : &none, ret_definition, ret_detail);
    json_decref(document);
    return err;
}

/* ---- back to JSON ---- */

static void spell_duration(json_t *lapse)
{
    const json_int_t ms = json_integer_value(json_object_get(lapse, "after_ms"));
    const struct unit *unit = duration_units;

    if (ms == 0)
        return;
    while ((uint64_t)ms % unit->factor != 0)
        unit++;
    MUST(json_object_set_new(
             lapse, "after",
             json_sprintf("%" PRIu64 "%s", (uint64_t)ms / unit->factor, unit->name)) == 0);
    MUST(json_object_del(lapse, "after_ms") == 0);
}

/* A new reference, in which these members come first. */
static json_t *in_usual_order(json_t *json)
{
    static const char *const first[] = {
        "$schema",   "title",    "type",  "description", "approvers", "states",
        "steps",     "need",     "after", "lease",       "from",      "to",
        "moves",     "approval", "right", "by",          "store",     "minimum",
        "minLength", "minItems", "min",   "properties",  "required"};
    const char *name;
    size_t size;
    json_t *value;

    if (!json_is_object(json))
        return json_incref(json);

    json_t *ordered = json_object();
    for (size_t i = 0; i < N_ELEMENTS(first); i++)
        if (json_object_get(json, first[i]) != nullptr)
            MUST(json_object_set_new(ordered, first[i], json_null()) == 0);
    json_object_keylen_foreach(json, name, size, value)
    {
        MUST(json_object_setn_new_nocheck(ordered, name, size, in_usual_order(value)) == 0);
    }
    return ordered;
}

json_t *definition_json(const struct definition *definition)
{
    json_t *document = json_of_value(definition_bytes(definition));
    const char *name;
    json_t *state;

    json_object_foreach(json_object_get(document, "states"), name, state)
    {
        spell_duration(json_object_get(state, "lapse"));
    }
    json_t *ordered = in_usual_order(document);
    json_decref(document);
    return ordered;
}

/* ---- payloads ---- */

static enum apm_err refuse_step(const struct definition *definition, const char *name,
                                struct error_detail *detail)
{
    const struct span type = definition_name(definition);
    struct schema_fault fault;
    struct buf names;

    buf_init(&names, DEFINITION_STEPS_MAX * (DEFINITION_NAME_MAX + 2));
    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct span step = definition_step(definition, i).name;
        (void)buf_printf(&names, "%s%.*s", i > 0 ? ", " : "", SCHEMA_NAME(step));
    }
    (void)schema_fail(&fault, SCHEMA_FLAW_NAME, "%.64s is not a step of %.*s", name,
                      SCHEMA_NAME(type));
    (void)explain(detail, APM_ERR_BAD_INPUT, "type: %s, which has %.140s%s", fault.why,
                  buf_str(&names), names.size > 140 ? "..." : "");
    buf_release(&names);
    return APM_ERR_BAD_INPUT;
}

enum apm_err definition_payload_of_json(const struct definition *definition, const char *name,
                                        const json_t *payload, struct buf *ret_bytes,
                                        struct error_detail *ret_detail)
{
    static const uint8_t empty_map[] = {0x80};
    const uint32_t step = definition_find_step(definition, span_of(name, strlen(name)));
    struct error_detail why = {""};
    struct schema_fault fault;
    struct buf bytes;

    if (step == DEFINITION_UNKNOWN)
        return refuse_step(definition, name, ret_detail);
    buf_init(&bytes, VALUE_BYTES_MAX);
    enum apm_err err = payload != nullptr ? value_of_json_document(payload, &bytes, &why) : APM_OK;
    const struct span value = payload != nullptr ? buf_span(&bytes) : span_of(empty_map, 1);
    if (err != APM_OK) {
        (void)explain(ret_detail, err, "data: %s", why.text);
    } else if (!definition_check_payload(definition, step, value, &fault)) {
        (void)schema_fault_in(&fault, "data");
        err = refuse(&fault, ret_detail);
    } else if (!buf_append_span(ret_bytes, value)) {
        err = explain(ret_detail, APM_ERR_TOO_LARGE, "data: takes more than %zu bytes",
                      ret_bytes->max);
    }
    buf_release(&bytes);
    return err;
}
