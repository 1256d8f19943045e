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

static bool has_vote(const json_t *policy, const struct key *key)
{
    const json_t *voters = json_object_get(policy, "voters");

    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        const char *field =
            json_object_get(voter, "current_key") != nullptr ? "current_key" : "key";
        struct key holder;
        if (!json_flag(voter, "revoked") &&
            json_field_hex(voter, field, sizeof(holder.b), holder.b) && key_eq(&holder, key))
            return true;
    }
    return false;
}

json_t *confine_policies_of(const json_t *policies, const struct key *key)
{
    json_t *prefixes = json_array();

    for (size_t i = 0; i < json_array_size(policies); i++) {
        const json_t *policy = json_array_get(policies, i);
        if (has_vote(policy, key) && json_text(policy, "prefix")[0] != 0)
            (void)json_array_append(prefixes, json_object_get(policy, "prefix"));
    }
    return prefixes;
}

/* The empty place is left out, so that the voter of one policy lists without naming a prefix. */
struct caller_grants confine_voter(const struct caller_grants *own, const json_t *prefixes)
{
    struct caller_grants grants = *own;

    grants.policies = prefixes;
    if (own->n == 1 && caller_grant_is_voters_place(&own->list[0]) && json_array_size(prefixes) > 0)
        grants.n = 0;
    return grants;
}
