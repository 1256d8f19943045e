#include "common/platform/schema/policy_json.h"

#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/schema/value.h"

uint64_t policy_expiry_ms(const struct definition *definition)
{
    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        for (uint32_t state = 0; step.needs_approval && state < DEFINITION_NONE; state++)
            if ((step.from & DEFINITION_BIT(state)) != 0)
                return definition_state(definition, state).lapse_ms;
    }
    return 0;
}

json_t *policy_group_json(const struct definition *definition, uint32_t approver)
{
    const struct span name = definition_approver_group(definition, approver);

    return name.size > 0 ? json_stringn((const char *)name.data, name.size) : nullptr;
}

/* nullptr without groups. */
static json_t *groups_json(const struct definition *definition)
{
    if (definition_approvers(definition).n_groups == 0)
        return nullptr;
    return json_of_value(
        value_member(value_member(definition_bytes(definition), "approvers"), "groups"));
}

json_t *policy_json(const char *prefix, const struct schema_row *row,
                    const struct definition *definition)
{
    const struct definition_approvers approvers = definition_approvers(definition);
    const size_t size = strlen(prefix);
    json_t *keys = json_array();

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        (void)json_array_append_new(keys, json_of_hex(approvers.keys[i].b, sizeof(struct key)));
    return json_pack("{s:s%, s:s, s:s, s:I, s:i, s:o, s:o*, s:I, s:o*, s:o*}", "policy", prefix,
                     size > 1 && prefix[size - 1] == '/' ? size - 1 : size, "namespace", row->space,
                     "type", row->type, "version", (json_int_t)row->version, "need",
                     (int)approvers.need, "approvers", keys, "groups", groups_json(definition),
                     "expires_after_ms", (json_int_t)policy_expiry_ms(definition), "veto",
                     approvers.bars_veto ? json_false() : nullptr, "own_member",
                     approvers.bars_own_member ? json_false() : nullptr);
}

static void add_name(json_t *names, const char *key, const json_t *named)
{
    json_t *member = json_object_get(named, "member");

    if (member != nullptr && json_object_get(names, "members") == nullptr)
        (void)json_object_set_new(names, "members", json_object());
    (void)json_object_set(names, key, json_object_get(named, "name"));
    if (member != nullptr)
        (void)json_object_set(json_object_get(names, "members"), key, member);
    else
        (void)json_object_del(json_object_get(names, "members"), key);
}

json_t *policy_names_of(const json_t *answer)
{
    const json_t *list = json_object_get(answer, "key_names");
    json_t *names = json_object();

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *named = json_array_get(list, i);
        add_name(names, json_string_value(json_object_get(named, "key")), named);
        const char *current = json_string_value(json_object_get(named, "current_key"));
        if (current != nullptr && json_object_get(names, current) == nullptr)
            add_name(names, current, named);
    }
    return names;
}

json_t *policy_name_set(json_t *object, const char *field, const json_t *names, const char *key)
{
    json_t *name = json_object_get(names, key);
    char member[2 * ID_BYTES_MAX];

    if (!json_is_string(name))
        return nullptr;
    (void)snprintf(member, sizeof(member), "%s_member", field);
    (void)json_object_set(object, field, name);
    (void)json_object_set(object, member, json_object_get(json_object_get(names, "members"), key));
    return name;
}
