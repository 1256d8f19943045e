#include "services/cli/front/policy_text.h"
#include "services/cli/front/schema_text.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/approval/policy_change.h"
#include "services/cli/output/output_json.h"
#include <stdio.h>
#include <string.h>

/* Only a change whose content can be shown. */
static enum apm_err consent(const struct invocation *invocation, struct schema_change *change,
                            const json_t *policy, const char *digest, struct command_error *error)
{
    const json_t *proposed = json_array_get(json_object_get(policy, "pending"), 0);

    if (strcmp(json_text(proposed, "digest"), digest) != 0 ||
        json_object_get(proposed, "changes") == nullptr) {
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "the change that was last proposed for %s does not have this digest",
                           change->prefix);
        command_hint(error, "see `apm2 approval policy %s`, or have the change asked for again",
                     change->prefix);
        return error->err;
    }
    if (!say_is_json(invocation))
        policy_print_change(policy, proposed);
    if ((confirm_has_person(invocation) &&
         confirm(invocation, "This consents to the change above", error) != APM_OK) ||
        schema_change_consent(change, digest, error) != APM_OK)
        return error->err;
    json_t *json = json_pack("{s:s, s:s, s:s, s:O}", "prefix", change->prefix, "digest", digest,
                             "replaces", hash_to_text(&change->row.digest).text, "changes",
                             json_object_get(proposed, "changes"));
    if (say_is_json(invocation))
        output_json(json);
    else
        (void)printf("you consented; the change takes effect when its proposer repeats it with "
                     "enough consents\n");
    json_decref(json);
    return APM_OK;
}

static int approve_by_digest(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct policy_change policy;
    struct hash_text digest;
    json_t *standing = nullptr;

    if (definition_flags_are_given(invocation))
        return say_usage(invocation, "name the change either by --digest or by its options");
    if (parse_hash(invocation->option[OPTION_digest], "--digest", &digest, &error) != APM_OK)
        return say_error(invocation, &error);
    if (policy_change_open_existing(&invocation->target, invocation->args[0],
                                    has_option(invocation, OPTION_breaking), &policy,
                                    &error) == APM_OK &&
        policy_standing(&policy.change, &standing, &error) == APM_OK)
        error.err = consent(invocation, &policy.change, standing, digest.text, &error);
    json_decref(standing);
    schema_change_release(&policy.change);
    return say_error(invocation, &error);
}

int cmd_approval_approve_policy(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct definition_flags flags;
    struct policy_change policy = {};

    if (has_option(invocation, OPTION_digest))
        return approve_by_digest(invocation);
    if (definition_flags_read(invocation, &flags, &error) == APM_OK &&
        policy_change_open(&invocation->target,
                           (struct policy_request){invocation->args[0], flags.options,
                                                   has_option(invocation, OPTION_breaking)},
                           &policy, &error) == APM_OK &&
        schema_change_approve(&policy.change, &error) == APM_OK)
        schema_print_approved(invocation, &policy.change);
    schema_change_release(&policy.change);
    return say_error(invocation, &error);
}
