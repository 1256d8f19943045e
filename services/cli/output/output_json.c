#include "services/cli/output/output_json.h"
#include "common/platform/json/json_show.h"

#include <stdio.h>
#include <string.h>

void output_json(const json_t *value)
{
    json_show_line(value, stdout, JSON_INDENT(2));
}

void output_keep_state(json_t *answer, const char *list, const char *state)
{
    const json_t *all = json_object_get(answer, list);

    if (state == nullptr)
        return;
    json_t *kept = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *own = json_string_value(json_object_get(json_array_get(all, i), "state"));
        if (own != nullptr && strcmp(own, state) == 0)
            (void)json_array_append(kept, json_array_get(all, i));
    }
    (void)json_object_set_new(answer, list, kept);
}
