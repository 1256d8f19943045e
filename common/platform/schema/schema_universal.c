/* Computes the JSON types of which a schema accepts every value. The proof is by induction on the
 * depth of a value: while a schema is examined, it is assumed to accept all values further down. */
#include "common/platform/schema/schema_universal.h"

#include <string.h>

#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/value_json.h"

constexpr unsigned DEPTH_MAX = 64;
constexpr unsigned EXAMINED_MAX = 200000;

enum {
    NULLS = 1,
    BOOLEANS = 2,
    INTEGERS = 4,
    FRACTIONS = 8,
    STRINGS = 16,
    ARRAYS = 32,
    OBJECTS = 64,
    EVERY_TYPE = 127
};

/* A schema accepts all values of the types in `certain`, and none outside those in `possible`. */
struct types {
    unsigned certain, possible;
};
static const struct types unknown = {0, EVERY_TYPE};

struct assumption {
    const json_t *schema;
    const struct assumption *outer;
};

struct position {
    struct schema_library *library;
    struct schema_scope scope;
    const struct assumption *assumed;
    unsigned depth;
};

static struct types types_of(struct position at);

static struct position enter(struct position at, json_t *schema)
{
    at.scope = schema_scope_enter(at.library, at.scope, schema);
    return at;
}

/* Below the top, this is asked only of the schemas of items and fields. */
static bool is_universal(struct position at)
{
    const struct assumption own = {at.scope.schema, at.assumed};

    for (const struct assumption *one = at.assumed; one != nullptr; one = one->outer)
        if (one->schema == at.scope.schema)
            return true;
    at.assumed = &own;
    return types_of(at).certain == EVERY_TYPE;
}

static unsigned types_named(const json_t *value)
{
    static const struct {
        const char *name;
        unsigned types;
    } names[] = {{"null", NULLS},       {"boolean", BOOLEANS},
                 {"integer", INTEGERS}, {"number", INTEGERS | FRACTIONS},
                 {"string", STRINGS},   {"array", ARRAYS},
                 {"object", OBJECTS}};
    const char *name = json_is_null(value) ? "null" : value_json_word(value);
    unsigned types = 0;

    for (size_t i = 0; i < json_array_size(value); i++)
        types |= types_named(json_array_get(value, i));
    for (size_t i = 0; i < N_ELEMENTS(names) && name != nullptr; i++)
        types |= strcmp(name, names[i].name) == 0 ? names[i].types : 0;
    return types;
}

static struct types intersect(struct types a, struct types b)
{
    return (struct types){a.certain & b.certain, a.possible & b.possible};
}

static struct types types_of_branches(struct position at, const char *keyword, const json_t *list)
{
    struct types any = {0, 0}, all = {EVERY_TYPE, EVERY_TYPE};
    unsigned shared = 0;

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (at.library->n_examined > EXAMINED_MAX)
            return unknown;
        const struct types branch = types_of(enter(at, json_array_get(list, i)));
        shared |= any.possible & branch.possible;
        any = (struct types){any.certain | branch.certain, any.possible | branch.possible};
        all = intersect(all, branch);
    }
    if (strcmp(keyword, "oneOf") == 0)
        any.certain &= ~shared;
    return strcmp(keyword, "allOf") == 0 ? all : any;
}

static struct types types_of_target(struct position at, const json_t *value)
{
    const char *reference = value_json_word(value);
    struct error_detail ignored = {""};
    struct position target = at;

    return reference != nullptr &&
                   schema_locate(at.library, &at.scope, reference, &target.scope, &ignored)
               ? types_of(target)
               : unknown;
}

static bool are_universal(struct position at, json_t *named)
{
    for (void *one = json_object_iter(named); one != nullptr;
         one = json_object_iter_next(named, one))
        if (!is_universal(enter(at, json_object_iter_value(one))))
            return false;
    return json_is_object(named);
}

/* The types of which the keyword may refuse a value. */
static unsigned restricted_by(struct position at, const char *keyword, json_t *value)
{
    const enum keyword_role role = keyword_role(keyword);

    if (strcmp(keyword, "items") == 0)
        return is_universal(enter(at, value)) ? 0 : ARRAYS;
    if (strcmp(keyword, "additionalProperties") == 0)
        return is_universal(enter(at, value)) ? 0 : OBJECTS;
    if (strcmp(keyword, "propertyNames") == 0)
        return (types_of(enter(at, value)).certain & STRINGS) != 0 ? 0 : OBJECTS;
    if (role == KEYWORD_NAMED)
        return are_universal(at, value) ? 0 : OBJECTS;
    if (strcmp(keyword, "required") == 0)
        return json_array_size(value) == 0 ? 0 : OBJECTS;
    const bool is_annotation = role == KEYWORD_REMARK || role == KEYWORD_STRUCTURE ||
                               (role == KEYWORD_UNKNOWN && strcmp(keyword, "if") != 0);
    return is_annotation ? 0 : EVERY_TYPE;
}

static struct types types_of_keyword(struct position at, const char *keyword, json_t *value)
{
    if (strcmp(keyword, "type") == 0)
        return (struct types){types_named(value), types_named(value)};
    if (strcmp(keyword, "$ref") == 0)
        return types_of_target(at, value);
    if (strcmp(keyword, "anyOf") == 0 || strcmp(keyword, "oneOf") == 0 ||
        strcmp(keyword, "allOf") == 0)
        return types_of_branches(at, keyword, value);
    if ((strcmp(keyword, "const") == 0 && json_is_null(value)) ||
        (strcmp(keyword, "enum") == 0 && json_array_size(value) == 1 &&
         json_is_null(json_array_get(value, 0))))
        return (struct types){NULLS, NULLS};
    return (struct types){EVERY_TYPE & ~restricted_by(at, keyword, value), EVERY_TYPE};
}

static struct types types_of(struct position at)
{
    json_t *schema = at.scope.schema, *value;
    const bool is_only_reference = at.scope.is_old && json_object_get(schema, "$ref") != nullptr;
    struct types types = {EVERY_TYPE, EVERY_TYPE};
    const char *keyword;

    /* A cycle that passes through no item or field has no meaning, and ends all proofs. */
    at.library->n_examined += ++at.depth > DEPTH_MAX ? EXAMINED_MAX : 1 + json_object_size(schema);
    if (at.library->n_examined > EXAMINED_MAX || !(json_is_object(schema) || json_is_true(schema)))
        return unknown;
    json_object_foreach(schema, keyword, value)
    {
        if (!is_only_reference || strcmp(keyword, "$ref") == 0)
            types = intersect(types, types_of_keyword(at, keyword, value));
    }
    if (json_is_true(json_object_get(schema, "nullable")))
        types = (struct types){types.certain | NULLS, types.possible | NULLS};
    return types;
}

bool schema_is_universal(struct schema_library *library, struct schema_scope scope)
{
    return is_universal((struct position){library, scope, nullptr, 0}) &&
           library->n_examined <= EXAMINED_MAX;
}
