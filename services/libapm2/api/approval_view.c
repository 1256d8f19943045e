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
    version->standing = json_incref(
        json_object_get(json_array_get(json_object_get(body, "definitions"), 0), "standing"));
    free(bytes);
    json_decref(body);
    return is_read;
}

void policy_versions_release(struct policy_versions *versions)
{
    for (size_t i = 0; i < versions->n; i++) {
        definition_free(versions->all[i].definition);
        free(versions->all[i].answer);
        json_decref(versions->all[i].standing);
        json_decref(versions->all[i].proposal);
    }
    free(versions->all);
    *versions = (struct policy_versions){.n = 0};
}

bool policy_version_governs(const struct policy_version *version, const char *name)
{
    return version->is_newest &&
           strncmp(name, version->row.prefix, strlen(version->row.prefix)) == 0;
}

struct span policy_version_name(const struct policy_version *version)
{
    const char *prefix = version->row.prefix;
    const size_t size = strlen(prefix);

    return span_of(prefix, size > 1 && prefix[size - 1] == '/' ? size - 1 : size);
}

bool policy_version_is_named(const struct policy_version *version, const char *policy)
{
    return version->is_newest && (strcmp(policy, version->row.prefix) == 0 ||
                                  span_eq(log_text(policy), policy_version_name(version)));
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

static const json_t *seat_of(const struct policy_version *version, uint32_t approver)
{
    return json_array_get(json_object_get(version->standing, "approvers"), approver);
}

static uint32_t stored_state(const struct approval_view *view)
{
    return definition_find_state(view->newest->definition, log_text(view->object->state));
}

/* Validators drop a revoked approver's yes at the request's next step. This foresees that. */
static uint64_t counting_yes(const struct approval_view *view)
{
    const struct definition *definition = view->newest->definition;
    const uint32_t state = stored_state(view);
    uint64_t yes = view->object->yes_votes;

    if (view->voted == NULL || state >= DEFINITION_NONE ||
        (!definition_takes_votes(definition, state) &&
         definition_reopened(definition, state) == DEFINITION_UNKNOWN))
        return yes;
    for (uint32_t i = 0; i < DEFINITION_APPROVERS_MAX; i++) {
        const json_t *seat = seat_of(view->voted, i);
        if (json_is_true(json_object_get(seat, "revoked")) ||
            (uint64_t)json_integer_value(json_object_get(seat, "since")) > view->object->revision)
            yes &= ~(UINT64_C(1) << i);
    }
    return yes;
}

static uint32_t state_of(const struct approval_view *view)
{
    const uint32_t state = stored_state(view);

    if (counting_yes(view) == view->object->yes_votes ||
        definition_takes_votes(view->newest->definition, state))
        return state;
    return definition_reopened(view->newest->definition, state);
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

/* A decided request keeps the votes that decided it. A pending one loses them when the approvers
 * change. */
static bool has_votes(const struct approval_view *view)
{
    if (view->voted == NULL || !is_pending(view))
        return view->voted != NULL;
    const struct definition_approvers then = definition_approvers(view->voted->definition);
    const struct definition_approvers now = definition_approvers(view->newest->definition);
    return are_alike(&then, &now) &&
           (json_int_t)view->object->votes_version >=
               json_integer_value(json_object_get(view->newest->standing, "votes_since"));
}

static bool is_ballot(const json_t *ballot, const char *vote)
{
    return span_eq(log_text(json_string_value(json_object_get(ballot, "vote"))), log_text(vote));
}

static json_t *approver_json(const struct approval_view *view, const struct key *key,
                             const char *vote, const json_t *seat)
{
    json_t *hex = json_of_hex(key->b, sizeof(key->b));
    const json_t *ballot = json_object_get(view->ballots, json_string_value(hex));
    const bool has_retracted = vote == NULL && is_ballot(ballot, "retract");
    const bool is_its_ballot = has_retracted || (vote != NULL && is_ballot(ballot, vote));

    return json_pack("{s:o, s:s?, s:O*, s:O*, s:o*, s:o*}", "key", hex, "vote", vote, "name",
                     json_object_get(view->names, json_string_value(hex)), "reason",
                     is_its_ballot ? json_object_get(ballot, "reason") : NULL, "retracted",
                     has_retracted ? json_true() : NULL, "revoked",
                     json_is_true(json_object_get(seat, "revoked")) ? json_true() : NULL);
}

static void add_votes(const struct approval_view *view, json_t *json)
{
    const bool counts = has_votes(view);
    const struct policy_version *version = counts ? view->voted : view->newest;
    const struct definition_approvers approvers = definition_approvers(version->definition);
    const uint64_t yes = counts ? counting_yes(view) : 0, no = counts ? view->object->no_votes : 0;
    const bool is_own =
        memcmp(view->reader->b, view->object->creator, sizeof(view->reader->b)) == 0;
    json_t *list = json_array();
    bool may_vote = false;

    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        const char *vote = (yes >> i & 1) != 0 ? "yes" : (no >> i & 1) != 0 ? "no" : NULL;
        json_t *approver = approver_json(view, &approvers.keys[i], vote, seat_of(version, i));
        may_vote |= key_eq(&approvers.keys[i], view->reader) && vote == NULL &&
                    json_object_get(approver, "revoked") == NULL;
        (void)json_array_append_new(list, approver);
    }
    (void)json_object_update_new(
        json, json_pack("{s:i, s:i, s:i, s:o, s:b}", "need", (int)approvers.need, "yes",
                        __builtin_popcountll(yes), "no", __builtin_popcountll(no), "approvers",
                        list, "waits_for_me", may_vote && !is_own && is_pending(view)));
}

static void add_people(const struct approval_view *view, json_t *json)
{
    const json_t *last = json_object_get(view->ballots, "last");
    const char *key = json_string_value(json_object_get(last, "key"));

    (void)json_object_set(
        json, "requester_name",
        json_object_get(view->names, json_string_value(json_object_get(json, "requester"))));
    (void)json_object_set(json, "reasons_missing", json_object_get(view->ballots, "missing"));
    if (is_ballot(last, "cancel") && approval_view_has_ended(view))
        (void)json_object_set_new(json, "cancelled_by",
                                  json_pack("{s:s, s:O*, s:O*}", "key", key, "name",
                                            json_object_get(view->names, key), "reason",
                                            json_object_get(last, "reason")));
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
    const struct span policy = policy_version_name(view->newest);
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
    add_people(view, json);
    if (state_of(view) != stored_state(view)) {
        const struct span state = definition_state(view->newest->definition, state_of(view)).name;
        (void)json_object_set_new(json, "state",
                                  json_stringn((const char *)state.data, state.size));
    }
    return json;
}
