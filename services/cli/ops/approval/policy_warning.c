#include "services/cli/ops/approval/policy_warning.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/pure/event/rights.h"
#include "common/pure/schema/policy_capability.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/ops/approval/policy_voters.h"
#include "services/cli/ops/cluster/capability_row.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/reading.h"

constexpr unsigned ANCESTORS_MAX = 17;

struct revocation {
    const struct target *target;
    const char *id;
    const json_t *amended; /* as policy_warn_of_amendment gets it; nullptr for a revocation */
    struct command_error *still_votes; /* of a revocation */
    json_t *row;                       /* of a revocation, if the capability exists */
    json_t *all; /* the namespace's capabilities by id, once they have been needed */
};

static json_t *all_rows(struct revocation *revocation)
{
    if (revocation->all != nullptr)
        return revocation->all;
    json_t *rows = read_rows(revocation->target, "capabilities",
                             json_pack("{s:s*}", "namespace", revocation->target->space), nullptr);

    revocation->all = json_object();
    for (size_t i = 0; i < json_array_size(rows); i++)
        (void)json_object_set(revocation->all, json_text(json_array_get(rows, i), "id"),
                              json_array_get(rows, i));
    json_decref(rows);
    return revocation->all;
}

/* A capability for voting lies within its ancestors' prefixes, so most revocations need no list. */
static bool may_have_voters_below(const json_t *row, const json_t *policy)
{
    const struct span own = span_of_text(json_text(row, "resource_prefix"));
    const struct span governed = span_of_text(json_text(policy, "prefix"));

    return json_u64(row, "actors") > 0 &&
           (span_begins_with(governed, own) || span_begins_with(own, governed));
}

static bool ends(struct revocation *revocation, const json_t *policy, const char *id)
{
    if (revocation->amended != nullptr) {
        const json_t *prefix = json_object_get(revocation->amended, id);
        char name[EVENT_RESOURCE_MAX + 2];
        (void)snprintf(name, sizeof(name), "%s/", json_text(policy, "policy"));
        return prefix != nullptr &&
               (json_is_null(prefix) ||
                !span_begins_with(span_of_text(name), span_of_text(json_string_value(prefix))));
    }
    const bool may_descend = may_have_voters_below(revocation->row, policy);
    for (uint32_t i = 0;
         may_descend && i < ANCESTORS_MAX && id[0] != 0 && strcmp(id, revocation->id) != 0; i++)
        id = json_text(json_object_get(all_rows(revocation), id), "parent");
    return strcmp(id, revocation->id) == 0;
}

static bool has_other_capability(struct revocation *revocation, const json_t *row)
{
    json_t *all = all_rows(revocation);
    bool has_other = false;

    for (void *at = json_object_iter(all); at != nullptr; at = json_object_iter_next(all, at)) {
        const json_t *other = json_object_iter_value(at);
        has_other |= strcmp(json_text(other, "subject"), json_text(row, "subject")) == 0 &&
                     strcmp(json_text(other, "id"), json_text(row, "id")) != 0 &&
                     strcmp(json_text(other, "state"), "live") == 0;
    }
    return has_other;
}

/* A vote that rests on no single capability lasts while its key has any. Whoever revokes one that
 * allows votes there means to end it. */
static void check_unbound(struct revocation *revocation, const json_t *policy, const json_t *voter)
{
    if (revocation->amended != nullptr || json_object_get(voter, "capability") != nullptr)
        return;
    const json_t *row = revocation->row;
    if (strcmp(json_text(row, "subject"), policy_current_key(voter)) != 0 ||
        !rights_text_covers(span_of_text(json_text(row, "rights")),
                            span_of_text(POLICY_APPROVER_RIGHT)) ||
        !span_begins_with(span_of_text(json_text(policy, "prefix")),
                          span_of_text(json_text(row, "resource_prefix"))) ||
        !has_other_capability(revocation, row))
        return;
    (void)command_fail(revocation->still_votes, APM_ERR_REJECTED,
                       "%s is revoked, but %s still votes in the policy %s by another capability",
                       revocation->id, key_label_of(voter).text, json_text(policy, "policy"));
    command_hint(revocation->still_votes,
                 "remove it from the approvers, or end all its rights: apm2 capability revoke "
                 "--actor %s",
                 policy_current_key(voter));
}

static bool leaves_too_few(struct revocation *revocation, const json_t *policy)
{
    const json_t *voters = json_object_get(policy, "voters");
    unsigned long long n_ending = 0, need = json_u64(policy, "need");
    json_t *left = json_array();

    for (size_t i = 0; i < json_array_size(voters); i++) {
        json_t *voter = json_array_get(voters, i);
        if (json_flag(voter, "revoked"))
            continue;
        const bool is_ending = ends(revocation, policy, json_text(voter, "capability"));
        n_ending += is_ending;
        if (!is_ending)
            (void)json_array_append(left, voter);
        check_unbound(revocation, policy, voter);
        if (is_ending)
            tell_note("note: this ends the vote of %s in the policy %s", key_label_of(voter).text,
                      json_text(policy, "policy"));
    }
    const unsigned long long n_left = policy_count_groups(left);
    json_decref(left);
    if (n_ending == 0 || n_left >= need || json_flag(policy, "retired"))
        return false;
    tell_warning("warning: the policy %s needs %llu of its %s, and only %llu will remain; it "
                 "can then approve neither requests nor changes until one is reinstated",
                 json_text(policy, "policy"), need,
                 json_object_get(policy, "groups") != nullptr ? "groups" : "approvers", n_left);
    return true;
}

/* True: a policy is left with too few approvers. */
static bool warn_of_ending_votes(struct revocation revocation)
{
    const struct target *target = revocation.target;
    struct command_error unread = {0};
    json_t *body = nullptr;
    bool is_doubtful = false;

    if (approval_read(target, (struct apm2_approval_task){.verb = APM2_APPROVAL_POLICIES}, &body,
                      &unread) == APM_ERR_TIMED_OUT)
        tell_note("note: the policies could not be checked for this capability: %s",
                  unread.message);
    const json_t *policies = json_object_get(body, "policies");
    if (json_array_size(policies) > 0 && revocation.amended == nullptr)
        revocation.row = capability_row(target, target->space, revocation.id, nullptr);
    /* The revocation of a root is rejected, and so ends no vote. */
    const bool is_root = revocation.row != nullptr && json_u64(revocation.row, "depth") == 0;
    for (size_t i = 0; i < json_array_size(policies) && !is_root; i++)
        is_doubtful |= leaves_too_few(&revocation, json_array_get(policies, i));
    json_decref(body);
    json_decref(revocation.row);
    json_decref(revocation.all);
    return is_doubtful;
}

void policy_warn_of_amendment(const struct target *target, const char *id, const json_t *voting)
{
    if (json_object_size(voting) > 0)
        (void)warn_of_ending_votes((struct revocation){target, id, .amended = voting});
}

enum apm_err policy_warn_of_revocation(const struct target *target, const char *id,
                                       struct command_error *ret_still_votes,
                                       struct command_error *ret_error)
{
    return warn_of_ending_votes((struct revocation){target, id, .still_votes = ret_still_votes}) &&
                   listener_get()->can_answer
               ? tell_and_confirm("It is safer to change the policy's approvers first", ret_error)
               : APM_OK;
}

/* ---- rotations ---- */

struct rotation_check {
    const char *key;
    bool ends_vote, is_incomplete;
};

static void check_policy(struct rotation_check *check, const json_t *policy)
{
    const json_t *voters = json_object_get(policy, "voters");

    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        if (json_flag(voter, "revoked") || strcmp(policy_current_key(voter), check->key) != 0)
            continue;
        check->ends_vote = true;
        tell_warning("warning: %s is an approver of the policy %s in %s. The new key will "
                     "have no vote there, and cannot take back a yes, because another key imposes "
                     "it. Other approvers then have to change the policy, which needs %llu of them",
                     key_label_of(voter).text, json_text(policy, "policy"),
                     json_text(policy, "namespace"), (unsigned long long)json_u64(policy, "need"));
    }
}

static void check_namespace(struct rotation_check *check, const struct submitter *submitter,
                            const char *space)
{
    const struct apm2_approval_task task = {APM2_APPROVAL_POLICIES, space,
                                            .timeout_ms = submitter->timeout_ms};
    json_t *body = nullptr;

    check->is_incomplete |= approval_call_in(submitter->session->library, &task, &body,
                                             &(struct command_error){0}) != APM_OK;
    for (size_t i = 0; i < json_array_size(json_object_get(body, "policies")); i++)
        check_policy(check, json_array_get(json_object_get(body, "policies"), i));
    json_decref(body);
}

enum apm_err policy_warn_of_rotation(const struct submitter *submitter, const char *key,
                                     struct command_error *ret_error)
{
    const struct target *target = &submitter->target;
    json_t *body = read_answer(&submitter->target, "namespaces",
                               json_pack("{s:s*}", "namespace", submitter->target.space), nullptr);
    const json_t *spaces = json_object_get(body, "namespaces");
    struct rotation_check check = {key, .is_incomplete = spaces == nullptr};
    if (spaces == nullptr)
        check_namespace(&check, submitter, target->space);
    for (size_t i = 0; i < json_array_size(spaces); i++)
        check_namespace(&check, submitter, json_text(json_array_get(spaces, i), "name"));
    json_decref(body);
    if (check.is_incomplete)
        tell_warning("note: not all namespaces could be read; if the key is an approver of a "
                     "policy there, the new key has no vote");
    return check.ends_vote && listener_get()->can_answer
               ? tell_and_confirm("A policy without enough approvers cannot be changed", ret_error)
               : APM_OK;
}
