#include "services/cli/line/definition_doubts.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/schema_tree.h"

struct place {
    const struct schema_report *report;
    char *path;
};

/* JSON Schema allows a required field that the schema forbids. */
static void note_forbidden_fields(const struct place *place, const json_t *schema)
{
    const json_t *required = json_object_get(schema, "required");

    for (size_t i = 0; i < json_array_size(required); i++) {
        const json_t *field = json_array_get(required, i);
        if (json_object_getn(json_object_get(schema, "properties"), json_string_value(field),
                             json_string_length(field)) != nullptr)
            continue;
        char *quoted = json_show(field, 0);
        char *what = mem_printf("%s is required but not among the `properties`, so no value can "
                                "fit; check its spelling",
                                quoted);
        schema_report_note(place->report, place->path, what);
        free(what);
        free(quoted);
    }
}

/* A part of a condition lists fields without describing a whole object. */
static bool is_open(const json_t *schema, struct schema_slot slot)
{
    const json_t *other = json_object_get(schema, "additionalProperties");
    const bool is_part = strcmp(slot.keyword, "not") == 0 ||
                         strcmp(slot.keyword, "contains") == 0 ||
                         (slot.index >= 0 && json_object_get(schema, "type") == nullptr);

    return !is_part && json_object_size(json_object_get(schema, "properties")) > 0 &&
           !json_is_false(other) && json_object_size(other) == 0;
}

static json_t *look_at(void *context, json_t *schema, struct schema_slot slot)
{
    const struct place *above = context;
    struct place place = {above->report,
                          mem_printf("%s%s%s%s%s", above->path, above->path[0] != 0 ? "." : "",
                                     slot.keyword, slot.name != nullptr ? "." : "",
                                     slot.name != nullptr ? slot.name : "")};

    if (json_is_false(json_object_get(schema, "additionalProperties")) &&
        json_object_get(schema, "patternProperties") == nullptr)
        note_forbidden_fields(&place, schema);
    if (is_open(schema, slot))
        schema_report_note(place.report, place.path, DOUBT_OF_OPEN_SCHEMA);
    json_decref(schema_map(schema, look_at, &place));
    free(place.path);
    return json_true();
}

void definition_doubts(const struct definition *definition, const struct schema_report *report)
{
    json_t *json = definition_json(definition), *member;
    const char *name;

    json_object_foreach(json_object_get(json, "steps"), name, member)
    {
        (void)look_at(&(struct place){report, (char[]){"steps"}},
                      json_object_get(member, "payload"),
                      (struct schema_slot){name, "payload", -1});
    }
    json_object_foreach(json_object_get(json, "$defs"), name, member)
    {
        (void)look_at(&(struct place){report, (char[]){""}}, member,
                      (struct schema_slot){"$defs", name, -1});
    }
    json_decref(json);
}
