#include "services/cli/approval/policy_grant.h"

#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/cli/submit/actor_key.h"

#define APPROVER_RIGHT "adjudication/vote"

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
        if (actor_key_read(invocation->repeats[i].value, "--requester",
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
    const struct span parts[] = {span_of(key->b, sizeof(key->b)), log_text(change->prefix)};
    const struct hash hash = hash_tagged("apm2/policy-grant/1", parts, N_ELEMENTS(parts));
    char id[ID_BYTES_MAX + 1], subject[ACTOR_KEY_TEXT];

    (void)snprintf(id, sizeof(id), "%s-%.16s", role->name, hash_to_text(&hash).text);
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

enum apm_err policy_grant(struct schema_change *change, const struct policy_requesters *requesters,
                          json_t *granted, struct command_error *ret_error)
{
    const struct definition_approvers approvers = definition_approvers(change->wanted);
    const struct role approver = {"approver", json_pack("[s]", APPROVER_RIGHT), granted};
    const struct role requester = {"requester", requester_rights(change->wanted), granted};
    bool names_approvers = has_option(change->writer.invocation, OPTION_approver);
    enum apm_err err = APM_OK;

    for (uint32_t i = 0; err == APM_OK && names_approvers && i < approvers.n_keys; i++)
        err = grant(change, &approver, &approvers.keys[i], ret_error);
    for (uint32_t i = 0; err == APM_OK && i < requesters->n; i++)
        err = grant(change, &requester, &requesters->keys[i], ret_error);
    json_decref(approver.rights);
    json_decref(requester.rights);
    return err;
}
