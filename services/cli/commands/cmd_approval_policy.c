#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/quantity.h"
#include "services/cli/approval/approval_call.h"
#include "services/cli/approval/policy_command.h"
#include "services/cli/approval/policy_grant.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/schema/schema_source.h"
#include "services/cli/submit/actor_key.h"

/* How long a request waits for its approvers. */
static uint64_t expiry_ms_of(const struct definition *definition)
{
    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        for (uint32_t state = 0; step.needs_approval && state < DEFINITION_NONE; state++)
            if ((step.from & DEFINITION_BIT(state)) != 0)
                return definition_state(definition, state).lapse_ms;
    }
    return 0;
}

static json_t *policy_json(const char *prefix, const struct schema_row *row,
                           const struct definition *definition)
{
    const struct definition_approvers approvers = definition_approvers(definition);
    const size_t size = strlen(prefix);
    json_t *keys = json_array();

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        (void)json_array_append_new(keys, json_of_hex(approvers.keys[i].b, sizeof(struct key)));
    return json_pack("{s:s%, s:s, s:s, s:I, s:i, s:o, s:I}", "policy", prefix,
                     size > 1 && prefix[size - 1] == '/' ? size - 1 : size, "namespace", row->space,
                     "type", row->type, "version", (json_int_t)row->version, "need",
                     (int)approvers.need, "approvers", keys, "expires_after_ms",
                     (json_int_t)expiry_ms_of(definition));
}

static void print_policy(const json_t *policy)
{
    const json_t *keys = json_object_get(policy, "approvers");
    const uint64_t ms = json_u64(policy, "expires_after_ms");
    const struct unit *unit = duration_units;

    while (ms % unit->factor != 0)
        unit++;
    (void)printf("%s in %s, version %llu: %llu of %zu approvers, within %llu%s\n",
                 json_text(policy, "policy"), json_text(policy, "namespace"),
                 (unsigned long long)json_u64(policy, "version"),
                 (unsigned long long)json_u64(policy, "need"), json_array_size(keys),
                 (unsigned long long)(ms / unit->factor), unit->name);
    for (size_t i = 0; i < json_array_size(keys); i++)
        (void)printf("  %s\n", json_string_value(json_array_get(keys, i)));
}

/* ---- showing ---- */

static enum apm_err collect(struct schema_source *source, const char *prefix, json_t *policies,
                            struct command_error *error)
{
    const char *space = source->invocation->option[OPTION_namespace];

    for (size_t i = 0; i < source->n; i++) {
        const struct schema_row *row = &source->list[i].row;
        struct definition *definition = NULL;
        if (!row->is_registered || !source->list[i].is_newest ||
            strcmp(row->space, space != NULL ? space : NAMESPACE_KERNEL) != 0 ||
            (prefix != NULL && strcmp(row->prefix, prefix) != 0))
            continue;
        if (schema_source_definition(source, row, &definition, error) != APM_OK)
            return error->err;
        if (definition_approvers(definition).need > 0)
            (void)json_array_append_new(policies, policy_json(row->prefix, row, definition));
        definition_free(definition);
    }
    if (prefix == NULL || json_array_size(policies) > 0)
        return APM_OK;
    (void)command_fail(error, APM_ERR_NOT_FOUND, "there is no policy %s",
                       source->invocation->args[0]);
    command_hint(error, "create it with --approver KEY for each approver, and --need K");
    return error->err;
}

static int show(const struct invocation *invocation)
{
    char prefix[EVENT_RESOURCE_MAX + 2];
    const bool is_one = invocation->n_args > 0;
    struct command_error error = {0};
    struct schema_source source = {.n = 0};
    json_t *policies = json_array(), *body = json_pack("{s:o}", "policies", policies);

    if ((!is_one || policy_prefix(invocation->args[0], prefix, &error) == APM_OK) &&
        schema_source_read(invocation, &source, &error) == APM_OK &&
        collect(&source, is_one ? prefix : NULL, policies, &error) == APM_OK) {
        if (say_is_json(invocation))
            output_json(is_one ? json_array_get(policies, 0) : body);
        else if (json_array_size(policies) == 0)
            (void)printf("no policies; `apm2 help approval policy` says how to create one\n");
        for (size_t i = 0; !say_is_json(invocation) && i < json_array_size(policies); i++)
            print_policy(json_array_get(policies, i));
    }
    json_decref(body);
    schema_source_release(&source);
    return say_error(invocation, &error);
}

/* ---- creating and changing ---- */

/* The keys are spelled out, because the approvers do not have this user's files. */
static void ask_for_approval(const struct schema_change *change, struct command_error *error)
{
    const struct invocation *invocation = change->writer.invocation;
    const struct definition_approvers wanted = definition_approvers(change->wanted);
    const uint32_t need = definition_approvers(change->present).need;
    char key[ACTOR_KEY_TEXT];

    command_hint(error,
                 "%u of the present approvers run `apm2 approval approve-policy` with the same "
                 "options and their own --key; then repeat this",
                 need);
    if (say_is_json(invocation))
        return;
    (void)printf("%s %s%s --need %u", say_next(invocation, "apm2 approval approve-policy").text,
                 invocation->args[0], namespace_flag(invocation).text, wanted.need);
    if (has_option(invocation, OPTION_expires))
        (void)printf(" --expires %llums", (unsigned long long)expiry_ms_of(change->wanted));
    for (uint32_t i = 0; has_option(invocation, OPTION_approver) && i < wanted.n_keys; i++) {
        actor_key_text(&wanted.keys[i], key);
        (void)printf(" --approver %s", key);
    }
    (void)printf(" --key PEM\n");
}

static void report(const struct schema_change *change, json_t *granted)
{
    json_t *json = policy_json(change->prefix, &change->row, change->wanted);

    (void)json_object_set_new(json, "changed", json_boolean(!change->is_unchanged));
    (void)json_object_set(json, "granted", granted);
    if (say_is_json(change->writer.invocation))
        output_json(json);
    else
        print_policy(json);
    for (size_t i = 0; !say_is_json(change->writer.invocation) && i < json_array_size(granted);
         i++) {
        const json_t *grant = json_array_get(granted, i);
        (void)printf("granted the capability %s to %s\n", json_text(grant, "capability"),
                     json_text(grant, "subject"));
    }
    json_decref(json);
}

static int put_in_force(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct policy_requesters requesters;
    struct policy_change policy;

    if (policy_requesters_read(invocation, &requesters, &error) != APM_OK)
        return say_error(invocation, &error);
    if (policy_change_open(invocation, &policy, &error) == APM_OK &&
        schema_change_register(&policy.change, &error) == APM_OK) {
        json_t *granted = json_array();
        error.err = policy_grant(&policy.change, &requesters, granted, &error);
        report(&policy.change, granted);
        json_decref(granted);
    }
    if (policy.change.lacks_approval)
        ask_for_approval(&policy.change, &error);
    return schema_change_close(&policy.change, &error);
}

int cmd_approval_policy(const struct invocation *invocation)
{
    bool changes = has_option(invocation, OPTION_approver) || has_option(invocation, OPTION_need) ||
                   has_option(invocation, OPTION_expires) ||
                   has_option(invocation, OPTION_requester);

    if (changes && invocation->n_args == 0)
        return say_usage(invocation, "name the policy, as in `apm2 approval policy deploy ...`");
    return changes ? put_in_force(invocation) : show(invocation);
}
