#include "services/cli/approval/policy_warning.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "services/cli/approval/approval_call.h"
#include "services/cli/cluster/key_names.h"
#include "services/cli/cluster/reading.h"
#include "services/cli/line/confirm.h"
#include "services/cli/output/output_text.h"

#define ANCESTORS_MAX 17u

struct revocation {
    const struct invocation *invocation;
    const char *id;
    json_t *rows; /* of the capabilities that were read, by id */
};

static const json_t *row_of(const struct revocation *revocation, const char *id)
{
    if (json_object_get(revocation->rows, id) == NULL) {
        json_t *args = json_pack("{s:s*, s:s}", "namespace",
                                 revocation->invocation->option[OPTION_namespace], "id", id),
               *body = NULL;
        const struct reading reading = {.invocation = revocation->invocation,
                                        .request = {NULL, "capabilities", args}};
        if (read_quietly(reading, &body, &(struct command_error){0}) == APM_OK)
            (void)json_object_set(revocation->rows, id,
                                  json_array_get(json_object_get(body, "capabilities"), 0));
        json_decref(args);
        json_decref(body);
    }
    return json_object_get(revocation->rows, id);
}

static bool ends(const struct revocation *revocation, const char *id)
{
    const bool has_descendants = json_u64(row_of(revocation, revocation->id), "actors") > 0;

    for (uint32_t i = 0;
         has_descendants && i < ANCESTORS_MAX && id[0] != 0 && strcmp(id, revocation->id) != 0; i++)
        id = json_text(row_of(revocation, id), "parent");
    return strcmp(id, revocation->id) == 0;
}

/* Such a revocation is rejected, and so ends no vote. */
static bool is_of_root(const struct revocation *revocation)
{
    const json_t *row = row_of(revocation, revocation->id);

    return row != NULL && json_u64(row, "depth") == 0;
}

/* Where a vote rests on no single capability, this revocation need not end it. */
static void warn_if_unbound(const struct revocation *revocation, const json_t *policy,
                            const json_t *voter)
{
    if (json_object_get(voter, "capability") == NULL &&
        strcmp(json_text(row_of(revocation, revocation->id), "subject"), json_text(voter, "key")) ==
            0)
        (void)fprintf(stderr,
                      "apm2: warning: %s can vote in the policy %s while it has any other "
                      "capability%s; remove it from the approvers\n",
                      key_label_of(voter).text, json_text(policy, "policy"),
                      json_object_get(voter, "revoked") == NULL
                          ? ", since version 4 of the rules is not in force"
                          : "");
}

static bool leaves_too_few(const struct revocation *revocation, const json_t *policy)
{
    const json_t *voters = json_object_get(policy, "voters");
    unsigned long long n_left = 0, n_ending = 0, need = json_u64(policy, "need");

    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        if (json_flag(voter, "revoked"))
            continue;
        const bool is_ending = ends(revocation, json_text(voter, "capability"));
        n_ending += is_ending;
        n_left += !is_ending;
        warn_if_unbound(revocation, policy, voter);
        if (is_ending && !say_is_json(revocation->invocation))
            (void)fprintf(stderr, "apm2: note: this ends the vote of %s in the policy %s\n",
                          key_label_of(voter).text, json_text(policy, "policy"));
    }
    if (n_ending == 0 || n_left >= need || json_flag(policy, "retired"))
        return false;
    (void)fprintf(
        stderr,
        "apm2: warning: the policy %s needs %llu of its approvers, and only %llu will remain; it "
        "can then approve neither requests nor changes until one is reinstated\n",
        json_text(policy, "policy"), need, n_left);
    return true;
}

enum apm_err policy_warn_of_revocation(const struct invocation *invocation, const char *id,
                                       struct command_error *ret_error)
{
    const struct revocation revocation = {invocation, id, json_object()};
    struct command_error unread = {0};
    json_t *body = NULL;
    bool is_doubtful = false;

    if (approval_read(invocation, (struct apm2_approval_task){.verb = APM2_APPROVAL_POLICIES},
                      &body, &unread) == APM_ERR_TIMED_OUT &&
        !say_is_json(invocation))
        (void)fprintf(stderr,
                      "apm2: note: the policies could not be checked for this capability: %s\n",
                      unread.message);
    const json_t *policies = json_object_get(body, "policies");
    for (size_t i = 0; i < json_array_size(policies) && !is_of_root(&revocation); i++)
        is_doubtful |= leaves_too_few(&revocation, json_array_get(policies, i));
    json_decref(body);
    json_decref(revocation.rows);
    return is_doubtful && confirm_has_person(invocation)
               ? confirm(invocation, "It is safer to change the policy's approvers first",
                         ret_error)
               : APM_OK;
}
