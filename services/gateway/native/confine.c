#include "services/gateway/native/confine.h"

#include "common/platform/json/json_field.h"

static bool is_own(const struct caller_grants *grants, const json_t *object, const char *member)
{
    const char *name = json_string_value(json_object_get(object, member));

    return name != nullptr && caller_grants_cover(grants, name);
}

static bool allows_event(const struct caller_grants *grants, const json_t *event)
{
    const json_t *payload = json_object_get(event, "payload");
    const json_t *changes = json_object_get(payload, "changes");

    for (size_t i = 0; i < json_array_size(changes); i++)
        if (!is_own(grants, json_array_get(changes, i), "name"))
            return false;
    return json_array_size(changes) > 0 || is_own(grants, payload, "resource") ||
           (strcmp(json_text(event, "type"), "ObjectExpired") == 0 &&
            is_own(grants, payload, "name"));
}

bool confine_allows_events(const struct caller_grants *grants, const json_t *events)
{
    for (size_t i = 0; i < json_array_size(events); i++)
        if (!allows_event(grants, json_array_get(events, i)))
            return false;
    return json_array_size(events) > 0;
}

void confine_record(const struct caller_grants *grants, json_t *record)
{
    const json_t *payload = json_object_get(json_object_get(record, "event"), "payload");
    json_t *changes = json_object_get(payload, "changes");

    for (size_t i = json_array_size(changes); i > 0; i--)
        if (!is_own(grants, json_array_get(changes, i - 1), "name"))
            (void)json_array_remove(changes, i - 1);
}
