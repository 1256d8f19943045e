#include "common/platform/schema/schema_tree.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/edit_distance.h"
#include "common/pure/base/ids.h"

static const struct {
    const char *name;
    enum keyword_role role;
} keywords[] = {{"type", KEYWORD_CHECK},
                {"required", KEYWORD_CHECK},
                {"enum", KEYWORD_CHECK},
                {"const", KEYWORD_CHECK},
                {"minimum", KEYWORD_CHECK},
                {"maximum", KEYWORD_CHECK},
                {"exclusiveMinimum", KEYWORD_CHECK},
                {"exclusiveMaximum", KEYWORD_CHECK},
                {"multipleOf", KEYWORD_CHECK},
                {"minLength", KEYWORD_CHECK},
                {"maxLength", KEYWORD_CHECK},
                {"pattern", KEYWORD_CHECK},
                {"minItems", KEYWORD_CHECK},
                {"maxItems", KEYWORD_CHECK},
                {"uniqueItems", KEYWORD_CHECK},
                {"minContains", KEYWORD_CHECK},
                {"maxContains", KEYWORD_CHECK},
                {"minProperties", KEYWORD_CHECK},
                {"maxProperties", KEYWORD_CHECK},
                {"x-apm2-bytes", KEYWORD_CHECK},
                {"items", KEYWORD_SCHEMAS},
                {"prefixItems", KEYWORD_SCHEMAS},
                {"contains", KEYWORD_SCHEMAS},
                {"additionalProperties", KEYWORD_SCHEMAS},
                {"propertyNames", KEYWORD_SCHEMAS},
                {"allOf", KEYWORD_SCHEMAS},
                {"anyOf", KEYWORD_SCHEMAS},
                {"oneOf", KEYWORD_SCHEMAS},
                {"not", KEYWORD_SCHEMAS},
                {"properties", KEYWORD_NAMED},
                {"patternProperties", KEYWORD_NAMED},
                {"title", KEYWORD_REMARK},
                {"description", KEYWORD_REMARK},
                {"default", KEYWORD_REMARK},
                {"examples", KEYWORD_REMARK},
                {"deprecated", KEYWORD_REMARK},
                {"readOnly", KEYWORD_REMARK},
                {"writeOnly", KEYWORD_REMARK},
                {"$comment", KEYWORD_REMARK},
                {"$schema", KEYWORD_STRUCTURE},
                {"$id", KEYWORD_STRUCTURE},
                {"$anchor", KEYWORD_STRUCTURE},
                {"$ref", KEYWORD_STRUCTURE},
                {"$defs", KEYWORD_STRUCTURE},
                {"definitions", KEYWORD_STRUCTURE},
                {"nullable", KEYWORD_STRUCTURE},
                {"additionalItems", KEYWORD_STRUCTURE},
                {"$dynamicRef", KEYWORD_UNSUPPORTED},
                {"$recursiveRef", KEYWORD_UNSUPPORTED},
                {"unevaluatedProperties", KEYWORD_UNSUPPORTED},
                {"unevaluatedItems", KEYWORD_UNSUPPORTED},
                {"dependencies", KEYWORD_UNSUPPORTED},
                {"dependentRequired", KEYWORD_UNSUPPORTED},
                {"dependentSchemas", KEYWORD_UNSUPPORTED},
                {"divisibleBy", KEYWORD_UNSUPPORTED},
                {"disallow", KEYWORD_UNSUPPORTED},
                {"extends", KEYWORD_UNSUPPORTED}};

enum keyword_role keyword_role(const char *keyword)
{
    for (size_t i = 0; i < N_ELEMENTS(keywords); i++)
        if (strcmp(keyword, keywords[i].name) == 0)
            return keywords[i].role;
    return KEYWORD_UNKNOWN;
}

const char *keyword_at(size_t i)
{
    return i < N_ELEMENTS(keywords) ? keywords[i].name : nullptr;
}

const char *keyword_meant(const char *unknown)
{
    static const char *const others[][2] = {{"min", "minimum"},
                                            {"max", "maximum"},
                                            {"regex", "pattern"},
                                            {"minLen", "minLength"},
                                            {"maxLen", "maxLength"},
                                            {"length", "maxLength"},
                                            {"choices", "enum"},
                                            {"fields", "properties"},
                                            {"unique", "uniqueItems"},
                                            {"ref", "$ref"},
                                            {"additionalProperty", "additionalProperties"}};

    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        if (strcmp(unknown, others[i][0]) == 0)
            return others[i][1];
    for (size_t i = 0; keywords[i].role != KEYWORD_REMARK && strncmp(unknown, "x-", 2) != 0; i++) {
        const size_t size = strlen(keywords[i].name);
        if (strcasecmp(unknown, keywords[i].name) == 0 ||
            (size > 3 && edit_distance(unknown, keywords[i].name) <= (size > 7 ? 2u : 1u)))
            return keywords[i].name;
    }
    return edit_distance(unknown, "x-apm2-bytes") <= 2 ? "x-apm2-bytes" : nullptr;
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

json_t *schema_sorted(json_t *object)
{
    const char **names = (const char **)mem_new(json_object_size(object) + 1, sizeof(*names));
    json_t *sorted = json_object();
    size_t n = 0;

    for (void *at = json_object_iter(object); at != nullptr; at = json_object_iter_next(object, at))
        names[n++] = json_object_iter_key(at);
    qsort((void *)names, n, sizeof(*names), by_text);
    for (size_t i = 0; i < n; i++)
        (void)json_object_set(sorted, names[i], json_object_get(object, names[i]));
    free((void *)names);
    return sorted;
}

size_t schema_count_checks(json_t *schema)
{
    size_t n = 0;

    for (void *at = json_object_iter(schema); at != nullptr;
         at = json_object_iter_next(schema, at)) {
        const enum keyword_role role = keyword_role(json_object_iter_key(at));
        n += role == KEYWORD_CHECK || role == KEYWORD_SCHEMAS || role == KEYWORD_NAMED;
    }
    return n;
}

static json_t *map_keyword(const char *keyword, json_t *value, schema_mapper *map, void *context)
{
    const enum keyword_role role = keyword_role(keyword);
    struct schema_slot slot = {keyword, nullptr, -1};
    json_t *mapped, *member;

    if (role == KEYWORD_NAMED && json_is_object(value)) {
        mapped = schema_sorted(value);
        json_object_foreach(mapped, slot.name, member)
        {
            (void)json_object_set_new(mapped, slot.name, map(context, member, slot));
        }
        return mapped;
    }
    if (role != KEYWORD_SCHEMAS)
        return json_incref(value);
    if (!json_is_array(value))
        return map(context, value, slot);
    mapped = json_array();
    for (slot.index = 0; (size_t)slot.index < json_array_size(value); slot.index++)
        (void)json_array_append_new(mapped,
                                    map(context, json_array_get(value, (size_t)slot.index), slot));
    return mapped;
}

json_t *schema_map(json_t *schema, schema_mapper *map, void *context)
{
    const char *keyword;
    json_t *value;

    if (!json_is_object(schema))
        return json_incref(schema);
    json_t *mapped = schema_sorted(schema);
    json_object_foreach(mapped, keyword, value)
    {
        (void)json_object_set_new(mapped, keyword, map_keyword(keyword, value, map, context));
    }
    return mapped;
}
