#include "services/cli/approval/policy_grant.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/cli/submit/actor_key.h"
#include "common/pure/schema/policy_capability.h"
#include "services/cli/approval/policy_command.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/cluster/key_names.h"
#include "services/cli/output/output_text.h"

enum apm_err policy_requesters_read(const struct invocation *invocation,
                                    struct policy_requesters *ret_requesters,
                                    struct command_error *ret_error)
{
    ret_requesters->n = 0;
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option != OPTION_requester)
            continue;
        if (ret_requesters->n == POLICY_REQUESTERS_MAX)
            return command_fail(ret_error, APM_ERR_USAGE, "--requester: at most %u at a time",
                                POLICY_REQUESTERS_MAX);
        if (actor_key_read(named_key_text(invocation->repeats[i].value), "--requester",
                           &ret_requesters->keys[ret_requesters->n++], ret_error) != APM_OK)
            return ret_error->err;
    }
    return APM_OK;
}

/* Those of the steps that create a request, and of the steps that only its creator may take. */
static json_t *requester_rights(const struct definition *definition)
{
    json_t *rights = json_array(), *seen = json_object();

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        const char *right = (const char *)step.right.data;
        bool is_theirs = step.is_creator_only || (step.from & DEFINITION_BIT(DEFINITION_NONE)) != 0;
        if (!is_theirs || step.needs_approval ||
            json_object_getn(seen, right, step.right.size) != NULL)
            continue;
        (void)json_object_setn_new(seen, right, step.right.size, json_true());
        (void)json_array_append_new(rights, json_stringn(right, step.right.size));
    }
    json_decref(seen);
    return rights;
}

struct role {
    const char *name;
    json_t *rights;
    json_t *granted;
};

static enum apm_err grant(struct schema_change *change, const struct role *role,
                          const struct key *key, struct command_error *error)
{
    const struct policy_capability_id capability =
        policy_capability_id(role->name, key, log_text(change->prefix));
    const char *id = capability.text;
    char subject[ACTOR_KEY_TEXT];

    actor_key_text(key, subject);
    enum apm_err err = object_writer_event(&change->writer, "CapabilityGranted",
                                           json_pack("{s:s, s:s, s:O, s:s}", "capability_id", id,
                                                     "subject", subject, "rights", role->rights,
                                                     "resource_prefix", change->prefix),
                                           error);
    if (err == APM_OK)
        (void)json_array_append_new(
            role->granted,
            json_pack("{s:s, s:s, s:s}", "capability", id, "subject", subject, "role", role->name));
    if (err == APM_OK || change->writer.code == OUTCOME_CAPABILITY_EXISTS) {
        *error = (struct command_error){0};
        return APM_OK;
    }
    const struct command_error cause = *error;
    (void)command_fail(error, err,
                       "the policy is in force, but its %s %s got no capability: %.600s",
                       role->name, subject, cause.message);
    command_hint(error, "unless its keys are actors already, repeat this with a --key that may "
                        "grant capabilities");
    return err;
}

static enum apm_err reinstate(struct schema_change *change, const struct role *role,
                              struct command_error *error)
{
    const struct invocation *invocation = change->writer.invocation;
    struct key key;

    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option != OPTION_reinstate)
            continue;
        if (actor_key_read(invocation->repeats[i].value, "--reinstate", &key, error) != APM_OK)
            return error->err;
        if (definition_find_approver(change->wanted, &key) == DEFINITION_UNKNOWN)
            return command_fail(
                error, APM_ERR_USAGE,
                "--reinstate: the policy does not list this key; a new approver needs --approver");
        if (grant(change, role, &key, error) != APM_OK)
            return error->err;
    }
    return APM_OK;
}

/* A deployment that repeats its command must not bring back an approver who has left. */
static enum apm_err grant_approvers(struct schema_change *change, const struct role *role,
                                    struct command_error *error)
{
    const struct definition_approvers approvers = definition_approvers(change->wanted);
    json_t *policy = NULL;
    enum apm_err err = policy_standing(change, &policy, error);

    for (uint32_t i = 0; err == APM_OK && i < approvers.n_keys; i++) {
        const json_t *voter = json_array_get(json_object_get(policy, "voters"), i);
        if (!json_flag(voter, "revoked"))
            err = grant(change, role, &approvers.keys[i], error);
        else if (!say_is_json(change->writer.invocation))
            (void)fprintf(stderr,
                          "apm2: note: %s stays revoked; --reinstate KEY gives the vote back\n",
                          key_label_of(voter).text);
    }
    json_decref(policy);
    return err;
}

enum apm_err policy_grant(struct schema_change *change, const struct policy_requesters *requesters,
                          json_t *granted, struct command_error *ret_error)
{
    const struct role approver = {POLICY_APPROVER_ROLE, json_pack("[s]", POLICY_APPROVER_RIGHT),
                                  granted};
    const struct role requester = {"requester", requester_rights(change->wanted), granted};
    enum apm_err err = reinstate(change, &approver, ret_error);

    if (err == APM_OK && has_option(change->writer.invocation, OPTION_approver))
        err = grant_approvers(change, &approver, ret_error);
    for (uint32_t i = 0; err == APM_OK && i < requesters->n; i++)
        err = grant(change, &requester, &requesters->keys[i], ret_error);
    json_decref(approver.rights);
    json_decref(requester.rights);
    return err;
}
