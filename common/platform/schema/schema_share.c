#include "common/platform/schema/schema_share.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/schema/schema_tree.h"

/* A shorter schema takes no more room than a reference. */
constexpr unsigned SHARED_BYTES_MIN = 48;
constexpr unsigned INLINE_DEPTH_MAX = 10;
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

struct sharing {
    bool keeps_annotations;
    json_t *numbers; /* of the distinct schemas, by their texts */
    json_t
        *entries; /* by number: {"schema", "uses", "large", "name"}, with numbers as subschemas */
    json_t *shared;
    const char *field; /* the nearest one above, which gives a name */
    unsigned depth;
};

static json_t *entry_of(const struct sharing *sharing, const json_t *number)
{
    return json_is_integer(number)
               ? json_array_get(sharing->entries, (size_t)json_integer_value(number))
               : nullptr;
}

static json_t *count_use(void *context, json_t *number, struct schema_slot)
{
    json_t *uses = json_object_get(entry_of(context, number), "uses");

    (void)json_integer_set(uses, json_integer_value(uses) + 1);
    return json_true();
}

static json_t *number_schema(void *context, json_t *schema, struct schema_slot)
{
    struct sharing *sharing = context;

    if (!json_is_object(schema))
        return json_incref(schema);
    json_t *flat = schema_map(schema, number_schema, sharing);
    for (void *at = json_object_iter(schema); at != nullptr; at = json_object_iter_next(schema, at))
        if (!sharing->keeps_annotations && keyword_role(json_object_iter_key(at)) == KEYWORD_REMARK)
            (void)json_object_del(flat, json_object_iter_key(at));
    char *text = json_dumps(flat, JSON_COMPACT | JSON_SORT_KEYS);
    if (json_object_get(sharing->numbers, text) == nullptr) {
        json_t *leaf = schema_map(flat, count_use, sharing);
        (void)json_object_set_new(sharing->numbers, text,
                                  json_integer((json_int_t)json_array_size(sharing->entries)));
        (void)json_array_append_new(
            sharing->entries,
            json_pack("{s:O, s:i, s:b}", "schema", flat, "uses", 0, "large",
                      strlen(text) >= SHARED_BYTES_MIN || !json_equal(leaf, flat)));
        json_decref(leaf);
    }
    json_t *number = json_incref(json_object_get(sharing->numbers, text));
    json_decref(flat);
    free(text);
    return number;
}

static json_t *unused_name(const struct sharing *sharing)
{
    const size_t size = strspn(sharing->field, NAME_CHARACTERS);
    const int shown = size < 16 ? (int)size : 16;
    json_t *name = json_sprintf("%.*s", shown, sharing->field);

    for (unsigned i = 2; json_string_length(name) == 0 ||
                         json_object_get(sharing->shared, json_string_value(name)) != nullptr;
         i++) {
        json_decref(name);
        name = json_sprintf("%.*s%u", shown, sharing->field, i);
    }
    return name;
}

static json_t *write_schema(void *context, json_t *number, struct schema_slot slot)
{
    struct sharing below = *(const struct sharing *)context;
    json_t *entry = entry_of(&below, number), *name = json_object_get(entry, "name");

    if (entry == nullptr)
        return json_incref(number);
    below.field = slot.name != nullptr ? slot.name : below.field;
    below.depth++;
    if (!json_is_true(json_object_get(entry, "large")) ||
        (json_integer_value(json_object_get(entry, "uses")) < 2 && below.depth <= INLINE_DEPTH_MAX))
        return schema_map(json_object_get(entry, "schema"), write_schema, &below);
    if (name == nullptr) {
        below.depth = 0;
        json_t *schema = schema_map(json_object_get(entry, "schema"), write_schema, &below);
        name = unused_name(&below);
        (void)json_object_set_new(below.shared, json_string_value(name), schema);
        (void)json_object_set_new(entry, "name", name);
    }
    return json_pack("{s:s+}", "$ref", "#/$defs/", json_string_value(name));
}

json_t *schema_share(json_t *definition, bool keeps_annotations)
{
    static const struct schema_slot top = {"payload", "payload", -1};
    struct sharing sharing = {keeps_annotations, json_object(), json_array(), json_object(), "", 0};
    json_t *result = json_copy(definition),
           *steps = schema_sorted(json_object_get(definition, "steps")), *step;
    const char *name;

    json_object_foreach(steps, name, step)
    {
        json_t *copy = json_copy(step),
               *number = number_schema(&sharing, json_object_get(step, "payload"), top);
        (void)count_use(&sharing, number, top);
        (void)json_object_set_new(copy, "payload", number);
        (void)json_object_set_new(steps, name, copy);
    }
    json_object_foreach(steps, name, step)
    {
        (void)json_object_set_new(step, "payload",
                                  write_schema(&sharing, json_object_get(step, "payload"), top));
    }
    (void)json_object_set_new(result, "steps", steps);
    if (json_object_size(sharing.shared) > 0)
        (void)json_object_set(result, "$defs", sharing.shared);
    json_decref(sharing.numbers);
    json_decref(sharing.entries);
    json_decref(sharing.shared);
    return result;
}
