#include "services/gateway/native/scope.h"

#include <string.h>

static bool is_below(const char *prefix, const json_t *object, const char *member)
{
    const char *name = json_string_value(json_object_get(object, member));

    return name != NULL && strncmp(name, prefix, strlen(prefix)) == 0;
}

bool scope_covers_event(const char *prefix, const json_t *event)
{
    const json_t *payload = json_object_get(event, "payload");
    const json_t *changes = json_object_get(payload, "changes");
    const char *type = json_string_value(json_object_get(event, "type"));

    for (size_t i = 0; i < json_array_size(changes); i++)
        if (!is_below(prefix, json_array_get(changes, i), "name"))
            return false;
    return json_array_size(changes) > 0 || is_below(prefix, payload, "resource") ||
           (type != NULL && strcmp(type, "ObjectExpired") == 0 &&
            is_below(prefix, payload, "name"));
}

void scope_trim_event(const char *prefix, json_t *event)
{
    json_t *changes = json_object_get(json_object_get(event, "payload"), "changes");

    for (size_t i = json_array_size(changes); i > 0; i--)
        if (!is_below(prefix, json_array_get(changes, i - 1), "name"))
            (void)json_array_remove(changes, i - 1);
}
