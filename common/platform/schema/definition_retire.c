/* Makes a retirement smaller, one measure at a time, until validators would accept it. */
#include "common/platform/schema/definition_retire.h"

#include "common/platform/schema/schema_tree.h"

/* nullptr: it is too large, or validators cannot tell that it is compatible. */
static struct definition *attempt(const struct definition *present, const json_t *document)
{
    struct definition *retired = nullptr;

    if (definition_of_json(document, nullptr, &retired, nullptr) == APM_OK &&
        definition_is_compatible_in_rules_4(present, retired, nullptr))
        return retired;
    definition_free(retired);
    return nullptr;
}

static json_t *step_in(const json_t *document, struct definition_step step)
{
    return json_object_getn(json_object_get(document, "steps"), (const char *)step.name.data,
                            step.name.size);
}

static void accept_any_payload(json_t *step)
{
    if (json_object_get(step, "payload") != nullptr)
        (void)json_object_set_new(step, "payload", json_object());
}

static void drop_prose(json_t *part)
{
    (void)json_object_del(part, "description");
    (void)json_object_del(part, "$comment");
}

/* Drops the descriptions of the life cycle, and the schemas of steps that can only create. */
static void shorten_life_cycle(const struct definition *present, json_t *document)
{
    const char *name;
    json_t *state;

    drop_prose(document);
    drop_prose(json_object_get(document, "approvers"));
    json_object_foreach(json_object_get(document, "states"), name, state)
    {
        drop_prose(state);
        drop_prose(json_object_get(state, "lapse"));
    }
    for (uint32_t i = 0; i < definition_n_steps(present); i++) {
        const struct definition_step rule = definition_step(present, i);
        json_t *step = step_in(document, rule);
        drop_prose(step);
        drop_prose(json_object_get(step, "approval"));
        if (rule.from == DEFINITION_BIT(DEFINITION_NONE))
            accept_any_payload(step);
    }
}

static json_t *without_annotations(void *context, json_t *schema, struct schema_slot)
{
    json_t *result = schema_map(schema, without_annotations, context);

    for (void *at = json_object_iter(schema); at != nullptr; at = json_object_iter_next(schema, at))
        if (keyword_role(json_object_iter_key(at)) == KEYWORD_REMARK)
            (void)json_object_del(result, json_object_iter_key(at));
    (void)json_object_del(result, "$schema");
    (void)json_object_del(result, "$id");
    return result;
}

static void shorten_schemas(json_t *document)
{
    static const struct schema_slot top = {"payload", nullptr, -1};
    json_t *shared = json_object_get(document, "$defs"), *member;
    const char *name;

    json_object_foreach(shared, name, member)
    {
        (void)json_object_set_new(shared, name, without_annotations(nullptr, member, top));
    }
    json_object_foreach(json_object_get(document, "steps"), name, member)
    {
        json_t *payload = without_annotations(nullptr, json_object_get(member, "payload"), top);
        (void)json_object_del(payload, "type"); /* a payload is an object in any case */
        (void)json_object_set_new(member, "payload", payload);
    }
}

static struct definition *without_checks(const struct definition *present, json_t *document)
{
    for (uint32_t i = 0; i < definition_n_steps(present); i++) {
        accept_any_payload(step_in(document, definition_step(present, i)));
        struct definition *retired = attempt(present, document);
        if (retired != nullptr)
            return retired;
    }
    (void)json_object_del(document, "$defs");
    return attempt(present, document);
}

enum apm_err definition_retire(const struct definition *present, struct retirement *ret_retirement,
                               struct error_detail *ret_detail)
{
    json_t *document = definition_json(present);

    (void)json_object_set_new(document, "retired", json_true());
    struct definition *retired = attempt(present, document);
    if (retired == nullptr) {
        shorten_life_cycle(present, document);
        retired = attempt(present, document);
    }
    if (retired == nullptr) {
        shorten_schemas(document);
        retired = attempt(present, document);
    }
    const bool is_looser = retired == nullptr;
    if (is_looser)
        retired = without_checks(present, document);
    json_decref(document);
    if (retired == nullptr)
        return explain(ret_detail, APM_ERR_TOO_LARGE,
                       "the steps alone fill the definition; register it without one of them, "
                       "using --breaking, and then retire it");
    *ret_retirement = (struct retirement){retired, is_looser};
    return APM_OK;
}
