#include "services/libapm2/api/approval_view.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/base/failure.h"

/* ---- versions ---- */

bool policy_versions_read(struct policy_versions *versions, const char *space, const char *answer)
{
    json_t *body = answer_read(answer);
    const json_t *list = json_object_get(body, "definitions");
    bool is_read = json_is_array(list);

    policy_versions_release(versions);
    versions->all = mem_new(json_array_size(list) + 1, sizeof(*versions->all));
    while (is_read && versions->n < json_array_size(list)) {
        const json_t *json = json_array_get(list, versions->n);
        struct policy_version *version = &versions->all[versions->n++];
        version->is_newest = json_is_true(json_object_get(json, "newest"));
        is_read = schema_row_of_version(space, json, &version->row);
    }
    json_decref(body);
    return is_read;
}

bool policy_version_learn(struct policy_version *version, const char *answer)
{
    json_t *body = answer_read(answer);
    uint8_t *bytes = schema_row_take_definition(
        &version->row, json_array_get(json_object_get(body, "definitions"), 0));
    bool is_read = bytes != NULL && definition_of_bytes(span_of(bytes, version->row.size),
                                                        &version->definition, NULL) == APM_OK;

    if (is_read)
        version->answer = mem_strdup(answer);
    free(bytes);
    json_decref(body);
    return is_read;
}

void policy_versions_release(struct policy_versions *versions)
{
    for (size_t i = 0; i < versions->n; i++) {
        definition_free(versions->all[i].definition);
        free(versions->all[i].answer);
    }
    free(versions->all);
    *versions = (struct policy_versions){.n = 0};
}

bool policy_version_governs(const struct policy_version *version, const char *name)
{
    return version->is_newest &&
           strncmp(name, version->row.prefix, strlen(version->row.prefix)) == 0;
}

static struct span policy_name(const struct policy_version *version)
{
    const char *prefix = version->row.prefix;
    const size_t size = strlen(prefix);

    return span_of(prefix, size > 1 && prefix[size - 1] == '/' ? size - 1 : size);
}

bool policy_version_is_named(const struct policy_version *version, const char *policy)
{
    return version->is_newest && (strcmp(policy, version->row.prefix) == 0 ||
                                  span_eq(log_text(policy), policy_name(version)));
}

struct policy_version *policy_versions_find(const struct policy_versions *versions,
                                            const struct policy_version *newest, uint64_t number)
{
    for (size_t i = 0; i < versions->n; i++)
        if (versions->all[i].row.version == number &&
            strcmp(versions->all[i].row.prefix, newest->row.prefix) == 0)
            return &versions->all[i];
    return NULL;
}

/* ---- where a request stands ---- */

struct hash approval_view_digest(const struct apm2_object *object)
{
    struct key requester;

    memcpy(requester.b, object->creator, sizeof(requester.b));
    return approval_digest(&requester, span_of(object->value, object->value_size));
}

static uint32_t state_of(const struct approval_view *view)
{
    return definition_find_state(view->newest->definition, log_text(view->object->state));
}

static bool is_pending(const struct approval_view *view)
{
    const uint32_t state = state_of(view);

    return state < DEFINITION_NONE &&
           (definition_step(view->newest->definition, view->policy->vote).from &
            DEFINITION_BIT(state)) != 0;
}

bool approval_view_has_ended(const struct approval_view *view)
{
    return !is_pending(view) && state_of(view) != view->policy->approved;
}

static bool leads_to(const struct definition *definition, uint32_t step, uint32_t state)
{
    return step != DEFINITION_UNKNOWN && definition_step(definition, step).only_target == state;
}

static const char *end_of(const struct approval_view *view)
{
    const struct definition *definition = view->newest->definition;
    const struct approval_policy *policy = view->policy;
    const struct definition_state approved = definition_state(definition, policy->approved);
    const uint32_t state = state_of(view);

    if (leads_to(definition, policy->use, state))
        return "used";
    if (state == definition_step(definition, policy->vote).denied)
        return "denied";
    if (state == definition_state(definition, policy->pending).lapse_to ||
        (approved.lapse_ms != 0 && state == approved.lapse_to))
        return "expired";
    return leads_to(definition, policy->withdraw, state) ? "withdrawn" : "other";
}

/* ---- as JSON ---- */

static bool are_alike(const struct definition_approvers *a, const struct definition_approvers *b)
{
    return a->need == b->need && a->n_keys == b->n_keys &&
           memcmp(a->keys, b->keys, a->n_keys * sizeof(*a->keys)) == 0;
}

/* A decided request shows the approvers that decided it. A pending one loses its votes when the
 * approvers change. */
static void add_votes(const struct approval_view *view, json_t *json)
{
    struct definition_approvers approvers = definition_approvers(view->newest->definition);
    uint64_t yes = 0, no = 0;
    json_t *list = json_array();

    if (view->voted != NULL) {
        const struct definition_approvers then = definition_approvers(view->voted->definition);
        if (!is_pending(view) || are_alike(&then, &approvers)) {
            approvers = then;
            yes = view->object->yes_votes;
            no = view->object->no_votes;
        }
    }
    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        const char *vote = (yes >> i & 1) != 0 ? "yes" : (no >> i & 1) != 0 ? "no" : NULL;
        (void)json_array_append_new(
            list, json_pack("{s:o, s:s?}", "key",
                            json_of_hex(approvers.keys[i].b, sizeof(struct key)), "vote", vote));
    }
    (void)json_object_update_new(json,
                                 json_pack("{s:i, s:i, s:i, s:o}", "need", (int)approvers.need,
                                           "yes", __builtin_popcountll(yes), "no",
                                           __builtin_popcountll(no), "approvers", list));
}

static bool has_nul_in_name(json_t *json)
{
    const char *name;
    size_t size;
    json_t *member;
    bool has_one = false;

    for (size_t i = 0; i < json_array_size(json); i++)
        has_one |= has_nul_in_name(json_array_get(json, i));
    json_object_keylen_foreach(json, name, size, member)
    {
        has_one |= strlen(name) != size || has_nul_in_name(member);
    }
    return has_one;
}

/* Some parsers refuse a name with U+0000, and one such request must not make a list unreadable. */
static json_t *request_json(const struct apm2_object *object)
{
    json_t *request = json_of_value(span_of(object->value, object->value_size));

    if (request != NULL && !has_nul_in_name(request))
        return request;
    char *hex = mem_new(2 * object->value_size + 1, 1);
    hex_encode(object->value, object->value_size, hex);
    json_decref(request);
    request = json_pack("{s:s}", "unreadable_msgpack", hex);
    free(hex);
    return request;
}

json_t *approval_view_json(const struct approval_view *view)
{
    const struct apm2_object *object = view->object;
    const struct hash digest = approval_view_digest(object);
    const struct span policy = policy_name(view->newest);
    const bool has_ended = approval_view_has_ended(view);
    const char *stage = has_ended ? "ended" : is_pending(view) ? "pending" : "approved";
    json_t *json =
        json_pack("{s:s, s:s, s:s%, s:s, s:s, s:s, s:s*, s:o, s:o, s:o, s:b, s:I, s:I}", "id",
                  object->name, "namespace", view->newest->row.space, "policy",
                  (const char *)policy.data, policy.size, "type", view->newest->row.type, "state",
                  object->state, "stage", stage, "end", has_ended ? end_of(view) : NULL,
                  "requester", json_of_hex(object->creator, sizeof(object->creator)), "request",
                  request_json(object), "digest", json_of_hex(digest.b, sizeof(digest.b)), "bound",
                  approval_name_is_bound(object->name, &digest), "revision",
                  (json_int_t)object->revision, "lapses_ms", (json_int_t)object->lapses_ms);

    add_votes(view, json);
    return json;
}
