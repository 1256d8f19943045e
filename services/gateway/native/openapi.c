#include "services/gateway/native/openapi.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "services/gateway/native/job.h"

#define API_TEXT                                                                                   \
    "Leases, objects and approvals of an APM2 cluster. Every answer rests on f + 1 validators. "   \
    "A status from 400 to 499 means that the request has had no effect. 503 is no answer: a "      \
    "write may have taken effect, so repeat it with the same Idempotency-Key. Times are in "       \
    "milliseconds, since 1970 where they name a moment. Later versions may add members to "        \
    "answers."
#define KEY_TEXT                                                                                   \
    "A text that is new for each request and the same for its repeats, such as a UUID. Repeats "   \
    "take effect once, also through another gateway, and get the first outcome."

static const struct failure_response {
    const char *status, *name, *text;
} failures[] = {
    {"400", "BadInput", "The request does not have the form that this file describes."},
    {"401", "Unauthenticated", "The credentials are missing, wrong or revoked."},
    {"403", "Denied", "The name is outside the caller's prefix, or the caller lacks the right."},
    {"404", "NotFound", "The validators confirm that it does not exist."},
    {"409", "Rejected", "The validators have rejected it. `code` is the outcome."},
    {"410", "Gone", "That part of the ledger was pruned, or cut by a recovery."},
    {"413", "TooLarge", "The request, a value in it, or the answer exceeds its limit."},
    {"429", "TooMany", "The caller has too many requests or watches. Nothing was done."},
    {"503", "NoAnswer", "Too few validators answered in time. A write may still take effect."},
};

static void append(json_t *array, json_t *value)
{
    MUST(json_array_append_new(array, value) == 0);
}

/* The object's member of this name, which is made an empty object if it is missing. */
static json_t *child(json_t *object, const char *name)
{
    if (json_object_get(object, name) == nullptr)
        json_set(object, name, json_object());
    return json_object_get(object, name);
}

static json_t *reference(const char *section, const char *name)
{
    return json_pack("{s:s+++}", "$ref", "#/components/", section, "/", name);
}

/* ---- schemas ---- */

struct writing {
    json_t *schemas; /* those with a title */
    bool is_request; /* which may have no further members */
};

static json_t *schema_of(const struct writing *writing, const struct shape *shape);

static void set_bounds(json_t *schema, const struct shape *shape, const char *low, const char *high)
{
    if (shape->min > 0 || shape->kind == SHAPE_NUMBER)
        json_set(schema, low,
                 json_integer(shape->is_signed ? -(json_int_t)shape->max : (json_int_t)shape->min));
    if (shape->max > 0)
        json_set(schema, high, json_integer((json_int_t)shape->max));
}

static void describe_text(json_t *schema, const struct shape *shape)
{
    set_bounds(schema, shape, "minLength", "maxLength");
    if (shape->form != nullptr && shape->choices == nullptr)
        json_set(schema, "pattern", json_string(shape->form->pattern));
    if (shape->choices == nullptr)
        return;
    json_t *choices = json_array();
    for (const char *const *choice = shape->choices; *choice != nullptr; choice++)
        append(choices, json_string(*choice));
    if (shape->form == nullptr)
        json_set(schema, "enum", choices);
    else
        json_set(schema, "anyOf",
                 json_pack("[{s:s, s:o}, {s:s, s:s}]", "type", "string", "enum", choices, "type",
                           "string", "pattern", shape->form->pattern));
}

/* OpenAPI 3.0 ignores whatever stands beside a reference. */
static json_t *property_of(const struct writing *writing, const struct member *member)
{
    json_t *schema = schema_of(writing, member->shape);

    if (member->shape->title != nullptr)
        schema = json_pack("{s:[o]}", "allOf", schema);
    json_set(schema, "description", json_string(member->text));
    return schema;
}

/* Takes the array, and leaves it out if it is empty. */
static void set_unless_empty(json_t *schema, const char *name, json_t *array)
{
    if (json_array_size(array) > 0)
        json_set(schema, name, array);
    else
        json_decref(array);
}

static void describe_members(const struct writing *writing, json_t *schema,
                             const struct shape *shape)
{
    json_t *required = json_array(), *exclusions = json_array();

    for (const struct member *member = shape->members; member->name != nullptr; member++) {
        json_set(child(schema, "properties"), member->name, property_of(writing, member));
        if (member->is_required)
            append(required, json_string(member->name));
        if (member->excludes != nullptr)
            append(exclusions,
                   json_pack("{s:{s:[s, s]}}", "not", "required", member->name, member->excludes));
    }
    set_unless_empty(schema, "required", required);
    set_unless_empty(schema, "allOf", exclusions);
    if (writing->is_request)
        json_set(schema, "additionalProperties", json_false());
}

static json_t *describe(const struct writing *writing, const struct shape *shape)
{
    json_t *schema = json_object();

    switch (shape->kind) {
    case SHAPE_NUMBER:
        json_set(schema, "type", json_string("integer"));
        json_set(schema, "format", json_string("int64"));
        set_bounds(schema, shape, "minimum", "maximum");
        break;
    case SHAPE_FLAG:
        json_set(schema, "type", json_string("boolean"));
        break;
    case SHAPE_TEXT:
        json_set(schema, "type", json_string("string"));
        describe_text(schema, shape);
        break;
    case SHAPE_ARRAY:
        json_set(schema, "type", json_string("array"));
        json_set(schema, "items", schema_of(writing, shape->items));
        set_bounds(schema, shape, "minItems", "maxItems");
        break;
    case SHAPE_OBJECT:
        json_set(schema, "type", json_string("object"));
        set_bounds(schema, shape, "minProperties", "maxProperties");
        if (shape->members != nullptr)
            describe_members(writing, schema, shape);
        break;
    case SHAPE_ANY:
        break;
    }
    if (shape->is_nullable)
        json_set(schema, "nullable", json_true());
    if (shape->example != nullptr && writing->is_request)
        json_set(schema, "example", json_loads(shape->example, JSON_DECODE_ANY, nullptr));
    return schema;
}

static json_t *schema_of(const struct writing *writing, const struct shape *shape)
{
    json_t *schema = describe(writing, shape);
    if (shape->title == nullptr)
        return schema;

    const json_t *earlier = json_object_get(writing->schemas, shape->title);
    MUST(earlier == nullptr || json_equal(earlier, schema)); /* no two shapes share a title */
    json_set(writing->schemas, shape->title, schema);
    return reference("schemas", shape->title);
}

/* ---- operations ---- */

static json_t *content_of(const char *media_type, json_t *schema)
{
    return json_pack("{s:{s:o}}", media_type, "schema", schema);
}

static json_t *query_parameters(const struct writing *writing, const struct shape *shape)
{
    json_t *parameters = json_array();

    for (const struct member *member = shape->members; member->name != nullptr; member++) {
        json_t *parameter = json_pack("{s:s, s:s, s:b, s:s, s:o}", "name", member->name, "in",
                                      "query", "required", member->is_required, "description",
                                      member->text, "schema", schema_of(writing, member->shape));
        MUST(member->excludes == nullptr); /* OpenAPI cannot say that of parameters */
        if (member->shape->kind == SHAPE_ARRAY)
            json_set(parameter, "explode", json_false());
        append(parameters, parameter);
    }
    return parameters;
}

static bool has_required_member(const struct shape *shape)
{
    const struct member *member = shape->members;

    while (member->name != nullptr && !member->is_required)
        member++;
    return member->name != nullptr;
}

static json_t *responses_of(json_t *schemas, const struct operation *operation)
{
    const struct writing writing = {schemas, false};
    json_t *responses = json_pack(
        "{s:{s:s, s:o}}", "200", "description",
        operation->is_stream ? "A stream with one such object on each line." : "It has succeeded.",
        "content",
        content_of(operation->is_stream ? "application/x-ndjson" : "application/json",
                   schema_of(&writing, operation->output)));

    for (size_t i = 0; i < N_ELEMENTS(failures); i++)
        json_set(responses, failures[i].status, reference("responses", failures[i].name));
    return responses;
}

static json_t *operation_of(json_t *schemas, const struct route *route)
{
    const struct operation *operation = route->data;
    const struct writing writing = {schemas, true};
    json_t *json =
        json_pack("{s:s, s:[s], s:s, s:s*}", "operationId", operation->id, "tags", operation->tag,
                  "summary", operation->summary, "description", operation->description);

    if (strcmp(route->method, "POST") == 0) {
        json_set(json, "parameters", json_pack("[o]", reference("parameters", "IdempotencyKey")));
        json_set(json, "requestBody",
                 json_pack("{s:b, s:o}", "required", has_required_member(operation->input),
                           "content",
                           content_of("application/json", schema_of(&writing, operation->input))));
    } else {
        set_unless_empty(json, "parameters", query_parameters(&writing, operation->input));
    }
    json_set(json, "responses", responses_of(schemas, operation));
    return json;
}

static void describe_components(json_t *components)
{
    const struct writing writing = {child(components, "schemas"), false};

    json_set(
        components, "securitySchemes",
        json_pack("{s:{s:s, s:s, s:s}}", "token", "type", "http", "scheme", "bearer", "description",
                  "The token that `apm2 gateway add` printed. A client certificate, or a listener "
                  "that is bound to one caller, takes its place."));
    json_set(child(components, "parameters"), "IdempotencyKey",
             json_pack("{s:s, s:s, s:s, s:o}", "name", "Idempotency-Key", "in", "header",
                       "description", KEY_TEXT, "schema",
                       schema_of(&writing, &shape_idempotency_key)));
    for (size_t i = 0; i < N_ELEMENTS(failures); i++)
        json_set(child(components, "responses"), failures[i].name,
                 json_pack("{s:s, s:o}", "description", failures[i].text, "content",
                           content_of("application/json", schema_of(&writing, &shape_error))));
}

json_t *openapi_of(const struct route *routes)
{
    json_t *file =
        json_pack("{s:s, s:{s:s, s:s, s:s}, s:[{s:s}], s:[{s:[]}], s:{}, s:{}}", "openapi", "3.0.3",
                  "info", "title", "APM2", "version", "1", "description", API_TEXT, "servers",
                  "url", "/", "security", "token", "paths", "components");
    json_t *components = child(file, "components");

    describe_components(components);
    for (const struct route *route = routes; route->path != nullptr; route++)
        json_set(child(child(file, "paths"), route->path),
                 strcmp(route->method, "POST") == 0 ? "post" : "get",
                 operation_of(child(components, "schemas"), route));
    return file;
}
