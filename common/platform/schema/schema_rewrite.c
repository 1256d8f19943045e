#include "common/platform/schema/schema_rewrite.h"

#include <string.h>

#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/value_json.h"

static bool has(const json_t *schema, const char *keyword)
{
    return json_object_get(schema, keyword) != nullptr;
}

/* Removes the keyword, and returns its value as a new reference, or nullptr. */
static json_t *take(json_t *schema, const char *keyword)
{
    json_t *value = json_incref(json_object_get(schema, keyword));

    (void)json_object_del(schema, keyword);
    return value;
}

static bool is_word(const json_t *json, const char *word)
{
    const char *text = value_json_word(json);

    return text != nullptr && strcmp(text, word) == 0;
}

/* A value that is no list stays, and is refused later. */
static void append_to(json_t *schema, const char *keyword, json_t *item)
{
    json_t *list =
        has(schema, keyword) ? json_copy(json_object_get(schema, keyword)) : json_array();

    (void)json_array_append_new(list, item);
    (void)json_object_set_new(schema, keyword, list);
}

void schema_also(json_t *schema, json_t *member)
{
    append_to(schema, "allOf", member);
}

static void tell(const struct rewrite_listener *listener, bool is_changed, const char *what)
{
    if (is_changed)
        listener->note(listener->context, what);
}

/* ---- older drafts ---- */

static bool rewrite_bound(json_t *schema, const char *bound, const char *exclusive)
{
    if (!json_is_boolean(json_object_get(schema, exclusive)))
        return false;
    if (take(schema, exclusive) == json_true())
        (void)json_object_set_new(schema, exclusive, take(schema, bound));
    return true;
}

static bool rewrite_tuple(json_t *schema)
{
    if (!json_is_array(json_object_get(schema, "items")) || has(schema, "prefixItems"))
        return false;
    json_t *items = take(schema, "items");
    if (json_array_size(items) > 0)
        (void)json_object_set(schema, "prefixItems", items);
    (void)json_object_set_new(schema, "items", take(schema, "additionalItems"));
    json_decref(items);
    return true;
}

static bool rewrite_condition(json_t *schema)
{
    json_t *condition = take(schema, "if"), *then = take(schema, "then"),
           *otherwise = take(schema, "else");
    const bool has_condition = condition != nullptr;

    if (has_condition && then != nullptr)
        schema_also(schema, json_pack("{s:[{s:O}, O]}", "anyOf", "not", condition, then));
    if (has_condition && otherwise != nullptr)
        schema_also(schema, json_pack("{s:[O, O]}", "anyOf", condition, otherwise));
    json_decref(condition);
    json_decref(then);
    json_decref(otherwise);
    return has_condition;
}

/* More would be too costly to check, and stay to be refused. */
constexpr unsigned DEPENDENCIES_MAX = 32;

static bool rewrite_dependencies(json_t *schema, const char *keyword)
{
    json_t *given = json_object_get(schema, keyword), *needed;
    const char *name;

    if (!json_is_object(given) || json_object_size(given) > DEPENDENCIES_MAX)
        return false;
    json_t *all = schema_sorted(given);
    json_object_foreach(all, name, needed)
    {
        schema_also(schema, json_pack("{s:[{s:{s:b}}, o]}", "anyOf", "properties", name, 0,
                                      json_is_array(needed) ? json_pack("{s:O}", "required", needed)
                                                            : json_incref(needed)));
    }
    json_decref(all);
    return json_object_del(schema, keyword) == 0;
}

static bool has_union(const json_t *schema)
{
    return has(schema, "allOf") || has(schema, "anyOf") || has(schema, "oneOf") ||
           has(schema, "not");
}

static bool rewrite_unevaluated(json_t *schema)
{
    return !has_union(schema) && !has(schema, "$ref") && !has(schema, "if") &&
           !has(schema, "dependentSchemas") && !has(schema, "additionalProperties") &&
           json_object_set_new(schema, "additionalProperties",
                               take(schema, "unevaluatedProperties")) == 0;
}

/* In YAML, the name of the type null is easily left without quotes. */
static void quote_null(json_t *schema)
{
    json_t *types = json_copy(json_object_get(schema, "type"));

    for (size_t i = 0; i < json_array_size(types); i++)
        if (json_is_null(json_array_get(types, i)))
            (void)json_array_set_new(types, i, json_string("null"));
    (void)json_object_set_new(schema, "type", types);
}

/* These keywords mean nothing without their partners. */
static void report_orphans(const json_t *schema, const struct rewrite_listener *listener)
{
    const bool has_consequence = has(schema, "then") || has(schema, "else");

    if (has(schema, "if") && !has_consequence)
        listener->drop(listener->context, "if", "it needs `then` or `else` beside it");
    if (!has(schema, "if") && has_consequence)
        listener->drop(listener->context, has(schema, "then") ? "then" : "else",
                       "it needs `if` beside it");
    if (json_is_true(json_object_get(schema, "exclusiveMinimum")) && !has(schema, "minimum"))
        listener->drop(listener->context, "exclusiveMinimum", "give it the bound as a number");
    if (json_is_true(json_object_get(schema, "exclusiveMaximum")) && !has(schema, "maximum"))
        listener->drop(listener->context, "exclusiveMaximum", "give it the bound as a number");
    if (!has(schema, "contains") && (has(schema, "minContains") || has(schema, "maxContains")))
        listener->drop(listener->context,
                       has(schema, "minContains") ? "minContains" : "maxContains",
                       "it needs `contains` beside it");
    if (has(schema, "additionalItems") && !has(schema, "items") &&
        !json_is_true(json_object_get(schema, "additionalItems")))
        listener->drop(listener->context, "additionalItems", "write `items`");
}

void schema_modernise(json_t *schema, const struct rewrite_listener *listener)
{
    static const char bound[] = "an exclusive bound of draft 4 became a number";
    static const char condition[] = "a condition or a dependency became `anyOf`";

    report_orphans(schema, listener);
    quote_null(schema);
    tell(listener, rewrite_bound(schema, "minimum", "exclusiveMinimum"), bound);
    tell(listener, rewrite_bound(schema, "maximum", "exclusiveMaximum"), bound);
    tell(listener, rewrite_tuple(schema), "a list in `items` became `prefixItems`");
    tell(listener, rewrite_unevaluated(schema),
         "`unevaluatedProperties` became `additionalProperties`");
    tell(listener, rewrite_condition(schema), condition);
    tell(listener, rewrite_dependencies(schema, "dependencies"), condition);
    tell(listener, rewrite_dependencies(schema, "dependentRequired"), condition);
    tell(listener, rewrite_dependencies(schema, "dependentSchemas"), condition);
}

/* ---- unions ---- */

static bool is_only_null(json_t *schema)
{
    return schema_count_checks(schema) == 1 && is_word(json_object_get(schema, "type"), "null");
}

/* Keywords other than these ignore null. */
static bool can_gain_null(const json_t *schema)
{
    const json_t *type = json_object_get(schema, "type");

    return json_is_string(type) && !is_word(type, "null") && !has_union(schema) &&
           !has(schema, "x-apm2-bytes") && !(has(schema, "const") && has(schema, "enum"));
}

static bool fold_nullable(json_t *schema, const char *keyword)
{
    const json_t *branches = json_object_get(schema, keyword);
    const size_t other = is_only_null(json_array_get(branches, 0));

    if (json_array_size(branches) != 2 || !is_only_null(json_array_get(branches, 1 - other)) ||
        !can_gain_null(json_array_get(branches, other)))
        return false;
    json_t *folded = json_copy(json_array_get(branches, other));
    (void)json_object_set_new(folded, "type", json_pack("[o, s]", take(folded, "type"), "null"));
    if (has(folded, "const"))
        append_to(folded, "enum", take(folded, "const"));
    if (has(folded, "enum"))
        append_to(folded, "enum", json_null());
    schema_also(schema, folded);
    return json_object_del(schema, keyword) == 0;
}

/* The one string or integer that the schema accepts; nullptr: it is not that simple. */
static json_t *constant_of(json_t *schema)
{
    const json_t *type = json_object_get(schema, "type"),
                 *choices = json_object_get(schema, "enum");
    json_t *value = json_array_size(choices) == 1 ? json_array_get(choices, 0)
                                                  : json_object_get(schema, "const");
    const bool fits = json_is_string(value) ? is_word(type, "string")
                                            : is_word(type, "integer") || is_word(type, "number");

    return (json_is_string(value) || json_is_integer(value)) &&
                   schema_count_checks(schema) == (fits ? 2u : 1u)
               ? value
               : nullptr;
}

static bool fold_constants(json_t *schema, const char *keyword)
{
    const json_t *branches = json_object_get(schema, keyword);
    json_t *values = json_array();
    bool are_distinct = json_array_size(branches) > 0;

    for (size_t i = 0; i < json_array_size(branches) && are_distinct; i++) {
        json_t *value = constant_of(json_array_get(branches, i));
        for (size_t k = 0; k < i; k++)
            are_distinct &= !json_equal(value, json_array_get(values, k));
        are_distinct &= json_array_append(values, value) == 0;
    }
    if (are_distinct)
        schema_also(schema, json_pack("{s:O}", "enum", values));
    json_decref(values);
    return are_distinct && json_object_del(schema, keyword) == 0;
}

/* The only member of allOf takes the place of a schema that says nothing else. */
static void lift_member(json_t *schema)
{
    json_t *members = json_object_get(schema, "allOf"), *member = json_array_get(members, 0);
    const json_t *type = json_object_get(schema, "type");
    const bool keeps_type = type != nullptr && (!has(member, "type") ||
                                                json_equal(type, json_object_get(member, "type")));

    if (json_array_size(members) != 1 || !json_is_object(member) ||
        schema_count_checks(schema) != (keeps_type ? 2u : 1u))
        return;
    members = take(schema, "allOf");
    (void)json_object_update_missing(schema, member);
    json_decref(members);
}

void schema_simplify(json_t *schema, const struct rewrite_listener *listener)
{
    static const char *const unions[] = {"anyOf", "oneOf"};
    json_t *nullable = take(schema, "nullable");

    for (size_t i = 0; i < N_ELEMENTS(unions); i++) {
        tell(listener, fold_nullable(schema, unions[i]), "a nullable field got a list of types");
        tell(listener, fold_constants(schema, unions[i]), "a union of constants became `enum`");
    }
    lift_member(schema);
    if (json_is_true(nullable)) {
        json_t *branches = json_pack("[o, {s:s}]", json_copy(schema), "type", "null");
        (void)json_object_clear(schema);
        (void)json_object_set_new(schema, "anyOf", branches);
        tell(listener, true, "`nullable` became an alternative of the type null");
        (void)fold_nullable(schema, "anyOf");
        lift_member(schema);
    }
    json_decref(nullable);
}
