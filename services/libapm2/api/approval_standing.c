/* A policy as JSON, with what the validators say of its approvers and of proposed versions. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/schema/definition_diff.h"
#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/policy_json.h"
#include "services/libapm2/api/approval_view.h"

static json_t *person(json_t *key, const json_t *names)
{
    json_t *json = json_pack("{s:O}", "key", key);

    (void)policy_name_set(json, "name", names, json_string_value(key));
    return json;
}

json_t *policy_voter_json(const struct policy_version *version, uint32_t i, const json_t *names)
{
    const json_t *seat = json_array_get(json_object_get(version->standing, "approvers"), i);
    json_t *key =
        json_of_hex(definition_approvers(version->definition).keys[i].b, sizeof(struct key));
    json_t *voter = person(key, names), *current = json_object_get(seat, "current_key");

    if (json_object_get(voter, "name") == nullptr)
        (void)policy_name_set(voter, "name", names, json_string_value(current));
    (void)json_object_set_new(voter, "group", policy_group_json(version->definition, i));
    (void)json_object_set(voter, "current_key", current);
    json_decref(key);
    return voter;
}

static bool is_open(const json_t *offer, uint64_t wall_ms)
{
    return json_integer_value(json_object_get(offer, "expires_ms")) > (json_int_t)wall_ms;
}

/* The element of `pending` for the digest of a proposal or a consent. It is added if necessary. */
static json_t *change_for(json_t *pending, const json_t *offer)
{
    json_t *digest = json_object_get(offer, "digest");

    for (size_t i = 0; i < json_array_size(pending); i++)
        if (json_equal(json_object_get(json_array_get(pending, i), "digest"), digest))
            return json_array_get(pending, i);
    json_t *change = json_pack("{s:O, s:[]}", "digest", digest, "consents");
    (void)json_array_append_new(pending, change);
    return change;
}

static void add_content(const struct policy_version *version, json_t *change)
{
    const json_t *payload = json_object_get(json_object_get(version->proposal, "event"), "payload");
    struct schema_row row = {.size =
                                 json_string_length(json_object_get(payload, "definition")) / 2};
    struct definition *proposed = nullptr;

    (void)json_field_hex(change, "digest", sizeof(row.digest.b), row.digest.b);
    uint8_t *bytes = schema_row_take_definition(&row, payload);
    if (bytes != nullptr &&
        definition_of_bytes(span_of(bytes, row.size), &proposed, nullptr) == APM_OK)
        (void)json_object_update_new(
            change,
            json_pack("{s:o, s:o}", "changes", definition_diff(version->definition, proposed),
                      "breaks", definition_breaks(version->definition, proposed)));
    definition_free(proposed);
    free(bytes);
}

bool policy_version_bars_veto(const struct policy_version *version)
{
    return definition_approvers(version->definition).bars_veto ||
           json_is_false(json_object_get(version->standing, "veto"));
}

json_t *policy_version_json(const struct policy_version *version, const json_t *names,
                            uint64_t wall_ms)
{
    const json_t *proposal = json_object_get(version->standing, "proposal");
    json_t *json = policy_json(version->row.prefix, &version->row, version->definition);
    json_t *keys = json_object_get(json, "approvers"), *voters = json_array(),
           *pending = json_array();

    if (policy_version_bars_veto(version))
        (void)json_object_set_new(json, "veto", json_false());
    if (is_open(proposal, wall_ms)) {
        json_t *change = change_for(pending, proposal);
        (void)json_object_set_new(change, "proposer",
                                  person(json_object_get(proposal, "proposer"), names));
        add_content(version, change);
    }
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *seat = json_array_get(json_object_get(version->standing, "approvers"), i);
        const json_t *consent = json_object_get(seat, "consent");
        json_t *voter = policy_voter_json(version, (uint32_t)i, names);
        if (is_open(consent, wall_ms))
            (void)json_array_append_new(json_object_get(change_for(pending, consent), "consents"),
                                        json_copy(voter));
        (void)json_object_set(voter, "revoked", json_object_get(seat, "revoked"));
        (void)json_object_set(voter, "capability", json_object_get(seat, "capability"));
        (void)json_object_set(voter, "rotated", json_object_get(seat, "rotated"));
        (void)json_array_append_new(voters, voter);
    }
    (void)json_object_update_new(
        json, json_pack("{s:s, s:b, s:o, s:o}", "prefix", version->row.prefix, "retired",
                        version->row.is_retired, "voters", voters, "pending", pending));
    return json;
}
