#include "common/platform/schema/definition_diff.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/must.h"
#include "common/pure/base/one_line.h"
#include "common/platform/json/json_show.h"

/* Either value may be nullptr. */
static void note(json_t *changes, const char *path, json_t *before, json_t *now)
{
    MUST(json_array_append_new(changes, json_pack("{s:s, s:O*, s:O*}", "path", path, "old", before,
                                                  "new", now)) == 0);
}

static bool contains(const json_t *array, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_equal(json_array_get(array, i), item))
            return true;
    return false;
}

/* A definition's lists are sets. False: they differ only in order or repetition. */
static bool compare_lists(json_t *changes, const char *path, json_t *before, json_t *now)
{
    const size_t n_changes = json_array_size(changes);

    for (size_t i = 0; i < json_array_size(before); i++)
        if (!contains(now, json_array_get(before, i)))
            note(changes, path, json_array_get(before, i), nullptr);
    for (size_t i = 0; i < json_array_size(now); i++)
        if (!contains(before, json_array_get(now, i)))
            note(changes, path, nullptr, json_array_get(now, i));
    return json_array_size(changes) > n_changes;
}

static void compare(json_t *changes, const char *path, json_t *before, json_t *now);

static void compare_objects(json_t *changes, const char *path, json_t *before, json_t *now)
{
    json_t *both = json_object(), *value;
    const char *name;
    size_t size;

    json_t *const sides[] = {before, now};
    for (size_t i = 0; i < N_ELEMENTS(sides); i++) {
        json_object_keylen_foreach(sides[i], name, size, value)
        {
            MUST(json_object_setn_nocheck(both, name, size, value) == 0);
        }
    }
    json_object_keylen_foreach(both, name, size, value)
    {
        char *inner = mem_printf("%s%s%s", path, path[0] != 0 ? "." : "", name);
        one_line_mask(inner, false);
        compare(changes, inner, json_object_getn(before, name, size),
                json_object_getn(now, name, size));
        free(inner);
    }
    json_decref(both);
}

static void compare(json_t *changes, const char *path, json_t *before, json_t *now)
{
    if (json_is_object(before) && json_is_object(now)) {
        compare_objects(changes, path, before, now);
        return;
    }
    if (json_equal(before, now))
        return;
    if (!json_is_array(before) || !json_is_array(now) || !compare_lists(changes, path, before, now))
        note(changes, path, before, now);
}

json_t *definition_diff(const struct definition *older, const struct definition *newer)
{
    json_t *changes = json_array(), *before = definition_json(older), *now = definition_json(newer);

    compare(changes, "", before, now);
    json_decref(before);
    json_decref(now);
    return changes;
}

static void append_value(struct buf *text, const char *lead, const json_t *value)
{
    if (value == nullptr)
        return;

    char *shown = json_show(value, 0);
    (void)buf_printf(text, "%s%s", lead, shown);
    free(shown);
}

void definition_diff_text(const json_t *changes, struct buf *text)
{
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        const json_t *before = json_object_get(change, "old");
        const json_t *now = json_object_get(change, "new");
        const char *mark = before == nullptr ? "+" : "-";
        (void)buf_printf(text, "%s %s:", before != nullptr && now != nullptr ? "~" : mark,
                         json_string_value(json_object_get(change, "path")));
        append_value(text, " ", before);
        append_value(text, before != nullptr ? " -> " : " ", now);
        (void)buf_char(text, '\n');
    }
}

json_t *definition_breaks(const struct definition *older, const struct definition *newer)
{
    struct schema_fault *faults = mem_new(DEFINITION_BREAKS_MAX, sizeof(*faults));
    json_t *breaks = json_array();

    for (uint32_t i = 0, n = definition_list_breaks(older, newer, faults); i < n; i++)
        (void)json_array_append_new(breaks, json_string(schema_fault_text(&faults[i]).text));
    free(faults);
    return breaks;
}
