#include "services/libapm2/api/approval_view.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/base/failure.h"
#include "common/platform/schema/policy_json.h"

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
    bool is_read = bytes != nullptr && definition_of_bytes(span_of(bytes, version->row.size),
                                                           &version->definition, nullptr) == APM_OK;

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
    return strncmp(name, version->row.prefix, strlen(version->row.prefix)) == 0;
}

/* Its prefix without the final slash. */
static struct span policy_version_name(const struct policy_version *version)
{
    const char *prefix = version->row.prefix;
    const size_t size = strlen(prefix);

    return span_of(prefix, size > 1 && prefix[size - 1] == '/' ? size - 1 : size);
}

bool policy_version_is_named(const struct policy_version *version, const char *policy)
{
    return strcmp(policy, version->row.prefix) == 0 ||
           span_eq(log_text(policy), policy_version_name(version));
}

struct policy_version *policy_versions_find(const struct policy_versions *versions,
                                            const struct policy_version *newest, uint64_t number)
{
    for (size_t i = 0; i < versions->n; i++)
        if (versions->all[i].row.version == number &&
            strcmp(versions->all[i].row.prefix, newest->row.prefix) == 0)
            return &versions->all[i];
    return nullptr;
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

bool policy_version_follows_rotations(const struct policy_version *version)
{
    return json_object_get(seat_of(version, 0), "current_key") != nullptr;
}

/* A request that was removed while it was still open has no state. */
static uint32_t stored_state(const struct approval_view *view)
{
    const struct definition *definition = view->newest->definition;
    const uint32_t state = definition_find_state(definition, log_text(view->object->state));

    if (view->past != nullptr && state < DEFINITION_NONE &&
        (state == view->policy->approved || definition_takes_votes(definition, state) ||
         definition_reopened(definition, state) != DEFINITION_UNKNOWN))
        return DEFINITION_NONE;
    return state;
}

/* Validators drop a revoked approver's yes at the request's next step. This foresees that. */
static uint64_t counting_yes(const struct approval_view *view)
{
    const struct definition *definition = view->newest->definition;
    const uint32_t state = stored_state(view);
    uint64_t yes = view->object->yes_votes;

    if (state >= DEFINITION_NONE || (!definition_takes_votes(definition, state) &&
                                     definition_reopened(definition, state) == DEFINITION_UNKNOWN))
        return yes;
    if (view->voted == nullptr)
        return 0;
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
    const uint64_t yes = counting_yes(view);

    if (yes == view->object->yes_votes || definition_takes_votes(view->newest->definition, state) ||
        (view->voted != nullptr &&
         count_bits(yes) >= definition_approvers(view->voted->definition).need))
        return state;
    return definition_reopened(view->newest->definition, state);
}

uint64_t approval_view_counting_yes(const struct approval_view *view, struct span *ret_state)
{
    const uint64_t yes = counting_yes(view);

    if (yes != view->object->yes_votes)
        *ret_state = definition_state(view->newest->definition, state_of(view)).name;
    return yes;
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

    if (view->past != nullptr && state >= DEFINITION_NONE)
        return view->past->has_lapsed && state == DEFINITION_NONE ? "expired" : "other";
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

/* A decided request keeps the votes that decided it. A pending one loses them when the approvers
 * change. */
static bool has_votes(const struct approval_view *view)
{
    if (view->voted == nullptr || !is_pending(view))
        return view->voted != nullptr;
    return definition_has_same_policy(view->voted->definition, view->newest->definition) &&
           (json_int_t)view->object->votes_version >=
               json_integer_value(json_object_get(view->newest->standing, "votes_since"));
}

static bool is_ballot(const json_t *ballot, const char *vote)
{
    return span_eq(log_text(json_string_value(json_object_get(ballot, "vote"))), log_text(vote));
}

static bool is_reader(const struct approval_view *view, const json_t *hex)
{
    struct key key;

    return json_hex(hex, sizeof(key.b), key.b) && key_eq(&key, view->reader);
}

/* A bit for each seat that the reader holds. */
static uint64_t seats_of_reader(const struct approval_view *view,
                                const struct policy_version *version)
{
    const struct definition_approvers approvers = definition_approvers(version->definition);
    uint64_t bits = 0;

    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        const json_t *current = json_object_get(seat_of(version, i), "current_key");
        if (current != nullptr ? is_reader(view, current)
                               : key_eq(&approvers.keys[i], view->reader))
            bits |= UINT64_C(1) << i;
    }
    return bits;
}

bool approval_view_is_own(const struct approval_view *view)
{
    json_t *creator = json_of_hex(view->object->creator, sizeof(view->object->creator));
    const bool is_own =
        is_reader(view, creator) ||
        is_reader(view, json_object_get(view->creators, json_string_value(creator)));

    json_decref(creator);
    return is_own;
}

bool approval_view_may_be_own(const struct approval_view *view)
{
    const uint64_t own = seats_of_reader(view, view->newest);

    return own != 0 && is_pending(view) &&
           json_is_true(
               json_object_get(seat_of(view->newest, (uint32_t)__builtin_ctzll(own)), "rotated"));
}

/* The parties are read after the object, so they may be those of a later state of it. */
static bool has_parties_of(const struct approval_view *view, const char *field, uint64_t revision)
{
    return view->parties != nullptr && json_u64(view->parties, field) == revision;
}

/* A key that holds several seats votes once, with the first that is not revoked. */
static bool waits_for_reader(const struct approval_view *view, uint64_t yes, uint64_t no)
{
    uint64_t own = seats_of_reader(view, view->newest);

    if (!is_pending(view) || (own & (yes | no)) != 0 || approval_view_is_own(view))
        return false;
    if (has_parties_of(view, "created", view->object->created_revision) &&
        (own & json_u64(view->parties, "barred")) != 0)
        return false;
    for (; own != 0; own &= own - 1) {
        const uint32_t i = (uint32_t)__builtin_ctzll(own);
        if (!json_is_true(json_object_get(seat_of(view->newest, i), "revoked")))
            return (yes & definition_group_bits(view->newest->definition, i)) == 0;
    }
    return false;
}

static const json_t *ballot_of(const struct approval_view *view,
                               const struct policy_version *version, uint32_t i, const char *key)
{
    const json_t *ballot = view->seat_ballots != nullptr ? view->seat_ballots[i] : nullptr;
    const bool counts = ballot != nullptr && version->standing != nullptr &&
                        json_integer_value(json_object_get(ballot, "version")) >=
                            json_integer_value(json_object_get(version->standing, "votes_since"));

    return counts ? ballot : json_object_get(view->ballots, key);
}

/* A record keeps the subject of a login for longer than the state does, so it comes first. */
static json_t *requester_party(const struct approval_view *view)
{
    json_t *party = json_object_get(view->ballots, "requester");

    if (party == nullptr && has_parties_of(view, "created", view->object->created_revision))
        party = json_object_get(view->parties, "author");
    return party;
}

static json_t *voter_party(const struct approval_view *view, const json_t *ballot, uint32_t i)
{
    json_t *party = json_object_get(ballot, "party");

    if (party == nullptr && has_parties_of(view, "revision", view->object->revision))
        party = json_array_get(json_object_get(view->parties, "voters"), i);
    return json_is_object(party) ? party : nullptr;
}

static json_t *approver_json(const struct approval_view *view, const struct policy_version *version,
                             uint32_t i, const char *vote)
{
    json_t *json = policy_voter_json(version, i, view->names);
    const json_t *ballot =
        ballot_of(view, version, i, json_string_value(json_object_get(json, "key")));
    const bool has_retracted = vote == nullptr && is_ballot(ballot, "retract");
    const bool is_cancel_as_no =
        vote != nullptr && strcmp(vote, "no") == 0 && is_ballot(ballot, "cancel");
    const bool is_its_ballot =
        has_retracted || is_cancel_as_no || (vote != nullptr && is_ballot(ballot, vote));
    const bool is_revoked = json_is_true(json_object_get(seat_of(version, i), "revoked"));

    (void)json_object_update_new(
        json, json_pack("{s:s?, s:O*, s:o*, s:o*}", "vote", vote, "reason",
                        is_its_ballot ? json_object_get(ballot, "reason") : nullptr, "retracted",
                        has_retracted ? json_true() : nullptr, "revoked",
                        is_revoked ? json_true() : nullptr));
    if (vote != nullptr || has_retracted)
        (void)json_object_set(json, "party",
                              voter_party(view, is_its_ballot ? ballot : nullptr, i));
    return json;
}

static void add_votes(const struct approval_view *view, json_t *json)
{
    const bool counts = has_votes(view);
    const struct policy_version *version = counts ? view->voted : view->newest;
    const struct definition_approvers approvers = definition_approvers(version->definition);
    const uint64_t yes = counts ? counting_yes(view) : 0, no = counts ? view->object->no_votes : 0;
    json_t *list = json_array();

    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        const char *vote = (yes >> i & 1) != 0 ? "yes" : (no >> i & 1) != 0 ? "no" : nullptr;
        (void)json_array_append_new(list, approver_json(view, version, i, vote));
    }
    (void)json_object_update_new(
        json, json_pack("{s:i, s:i, s:i, s:o, s:b}", "need", (int)approvers.need, "yes",
                        __builtin_popcountll(yes), "no", __builtin_popcountll(no), "approvers",
                        list, "waits_for_me", waits_for_reader(view, yes, no)));
}

/* The version that listed the voters of an ended request may have been dropped. */
static void add_unlisted_votes(const struct approval_view *view, json_t *json)
{
    const struct apm2_object *object = view->object;

    if (view->voted == nullptr && object->votes_version != 0 && !is_pending(view))
        (void)json_object_update_new(json, json_pack("{s:i, s:i, s:[], s:b}", "yes",
                                                     __builtin_popcountll(object->yes_votes), "no",
                                                     __builtin_popcountll(object->no_votes),
                                                     "approvers", "approvers_missing", 1));
}

static void add_people(const struct approval_view *view, json_t *json)
{
    const json_t *last = json_object_get(view->ballots, "last");
    const char *key = json_string_value(json_object_get(last, "key"));
    const char *requester = json_string_value(json_object_get(json, "requester"));

    if (json_object_get(view->names, requester) == nullptr)
        requester = json_string_value(json_object_get(view->creators, requester));
    (void)policy_name_set(json, "requester_name", view->names, requester);
    (void)json_object_set(json, "requester_party", requester_party(view));
    if (!approval_view_has_ended(view) && json_flag(view->parties, "orphaned") &&
        has_parties_of(view, "created", view->object->created_revision))
        (void)json_object_set_new(json, "requester_gone", json_true());
    (void)json_object_set(json, "reasons_missing", json_object_get(view->ballots, "missing"));
    /* A request can outlast a cancel and end in another way. */
    if (!is_ballot(last, "cancel") || !approval_view_has_ended(view) ||
        strcmp(end_of(view), "denied") != 0)
        return;
    json_t *canceller =
        json_pack("{s:s, s:O*, s:O*}", "key", key, "party", json_object_get(last, "party"),
                  "reason", json_object_get(last, "reason"));
    (void)policy_name_set(canceller, "name", view->names, key);
    (void)json_object_set_new(json, "cancelled_by", canceller);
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

    if (request != nullptr && !has_nul_in_name(request))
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
                  object->state, "stage", stage, "end", has_ended ? end_of(view) : nullptr,
                  "requester", json_of_hex(object->creator, sizeof(object->creator)), "request",
                  request_json(object), "digest", json_of_hex(digest.b, sizeof(digest.b)), "bound",
                  approval_name_is_bound(log_text(object->name), &digest), "revision",
                  (json_int_t)object->revision, "lapses_ms", (json_int_t)object->lapses_ms);

    add_votes(view, json);
    add_unlisted_votes(view, json);
    add_people(view, json);
    if (policy_version_bars_veto(view->newest))
        (void)json_object_set_new(json, "veto", json_false());
    if (view->past != nullptr) {
        (void)json_object_del(json, "lapses_ms");
        (void)json_object_set_new(json, "ended_ms",
                                  json_integer((json_int_t)view->past->changed_ms));
        (void)json_object_set_new(json, "removed_ms",
                                  json_integer((json_int_t)view->past->removed_ms));
    }
    if (state_of(view) != stored_state(view) || state_of(view) == DEFINITION_NONE) {
        const struct span state = definition_state(view->newest->definition, state_of(view)).name;
        (void)json_object_set_new(json, "state",
                                  json_stringn((const char *)state.data, state.size));
    }
    return json;
}
