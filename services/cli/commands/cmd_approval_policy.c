#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/schema/policy_json.h"
#include "common/pure/schema/compiled.h"
#include "services/cli/front/policy_text.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/ops/approval/policy_change.h"
#include "services/cli/ops/approval/policy_grant.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/gateway/caller_votes.h"
#include "services/cli/ops/object/key_naming.h"
#include "services/cli/ops/schema/schema_source.h"
#include "services/cli/ops/submit/actor_key.h"
#include "services/cli/output/output_json.h"

/* ---- showing ---- */

static enum apm_err collect(struct schema_source *source, const char *name, const char *prefix,
                            json_t *policies, struct command_error *error)
{
    const char *space = source->target->space;

    for (size_t i = 0; i < source->n; i++) {
        const struct schema_row *row = &source->list[i].row;
        struct definition *definition = nullptr;
        if (!row->is_registered || !source->list[i].is_newest || row->is_retired ||
            strcmp(row->space, space != nullptr ? space : NAMESPACE_KERNEL) != 0 ||
            (prefix != nullptr && strcmp(row->prefix, prefix) != 0))
            continue;
        if (schema_source_definition(source, row, &definition, error) != APM_OK)
            return error->err;
        if (definition_approvers(definition).need > 0)
            (void)json_array_append_new(policies, policy_json(row->prefix, row, definition));
        definition_free(definition);
    }
    if (prefix == nullptr || json_array_size(policies) > 0)
        return APM_OK;
    (void)command_fail(error, APM_ERR_NOT_FOUND, "there is no policy %s", name);
    command_hint(error, "create it with --approver KEY for each approver, and --need K");
    return error->err;
}

/* A node's registry answers without a quorum and without a key, but knows only the definitions. */
static enum apm_err read_policies(const struct invocation *invocation, json_t **ret_body,
                                  struct command_error *error)
{
    const char *name = invocation->n_args > 0 ? invocation->args[0] : nullptr;
    char prefix[EVENT_RESOURCE_MAX + 2];
    struct command_error unread = {0};
    struct schema_source source = {.n = 0};

    if (name != nullptr && policy_prefix(name, prefix, error) != APM_OK)
        return error->err;
    if (approval_read(&invocation->target,
                      (struct apm2_approval_task){.verb = APM2_APPROVAL_POLICIES, .policy = name},
                      ret_body, &unread) == APM_OK)
        return APM_OK;
    *ret_body = json_pack("{s:[]}", "policies");
    enum apm_err err = schema_source_read(&invocation->target, &source, error);
    if (err == APM_OK)
        err = collect(&source, name, name != nullptr ? prefix : nullptr,
                      json_object_get(*ret_body, "policies"), error);
    if (err == APM_OK && !say_is_json(invocation))
        (void)fprintf(stderr,
                      "apm2: note: names, revocations and pending changes are not shown: %s\n",
                      unread.message);
    schema_source_release(&source);
    return err;
}

static int show(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *body = nullptr;

    if (read_policies(invocation, &body, &error) == APM_OK) {
        const json_t *policies = json_object_get(body, "policies");
        if (say_is_json(invocation))
            output_json(invocation->n_args > 0 ? json_array_get(policies, 0) : body);
        else if (json_array_size(policies) == 0)
            (void)printf("no policies; `apm2 help approval policy` says how to create one\n");
        for (size_t i = 0; !say_is_json(invocation) && i < json_array_size(policies); i++)
            policy_print(json_array_get(policies, i));
        if (invocation->n_args > 0)
            caller_votes_warn_of_policy(&invocation->target, json_array_get(policies, 0));
    }
    json_decref(body);
    return say_error(invocation, &error);
}

/* ---- creating and changing ---- */

/* The keys are spelled out, because the approvers do not have this user's files. */
static void ask_for_approval(const struct invocation *invocation,
                             const struct schema_change *change, struct command_error *error)
{
    const struct definition_approvers wanted = definition_approvers(change->wanted);
    const uint32_t need = definition_approvers(change->present).need;
    char key[ACTOR_KEY_TEXT];

    command_hint(error,
                 "%u of the present approvers%-s run `apm2 approval approve-policy` with the same "
                 "options and their own --key; then repeat this",
                 need, schema_change_groups_note(change));
    if (say_is_json(invocation))
        return;
    (void)fputs(say_next(invocation, advice("apm2 approval approve-policy %s --need %u",
                                            invocation->args[0], wanted.need)
                                         .text)
                    .text,
                stdout);
    if (has_option(invocation, OPTION_expires))
        (void)printf(" --expires %llums", (unsigned long long)policy_expiry_ms(change->wanted));
    if (has_option(invocation, OPTION_veto))
        (void)fputs(wanted.bars_veto ? " --veto no" : " --veto yes", stdout);
    if (has_option(invocation, OPTION_own_member))
        (void)fputs(wanted.bars_own_member ? " --own-member no" : " --own-member yes", stdout);
    for (uint32_t i = 0; has_option(invocation, OPTION_approver) && i < wanted.n_keys; i++) {
        const struct span group = definition_approver_group(change->wanted, i);
        if (group.size > 0 &&
            (i == 0 || !span_eq(group, definition_approver_group(change->wanted, i - 1))))
            (void)fputs(advice(" --group %.*s", SCHEMA_NAME(group)).text, stdout);
        actor_key_text(&wanted.keys[i], key);
        (void)fputs(advice(" --approver %s", key).text, stdout);
    }
    (void)printf(" --key PEM\n");
}

static void report(const struct invocation *invocation, const struct schema_change *change,
                   json_t *granted)
{
    json_t *json = policy_json(change->prefix, &change->row, change->wanted);
    struct command_error ignored = {0};
    json_t *standing = nullptr;

    if (policy_standing(change, &standing, &ignored) == APM_OK)
        (void)json_object_update_missing_new(json, standing);

    (void)json_object_set_new(json, "changed", json_boolean(!change->is_unchanged));
    struct key_namer namer = {.target = &change->submitter.target};
    for (size_t i = 0; i < json_array_size(granted); i++)
        (void)key_namer_add(&namer, json_array_get(granted, i), "subject");
    key_namer_release(&namer);
    (void)json_object_set(json, "granted", granted);
    if (say_is_json(invocation))
        output_json(json);
    else
        policy_print(json);
    for (size_t i = 0; !say_is_json(invocation) && i < json_array_size(granted); i++) {
        const json_t *grant = json_array_get(granted, i);
        (void)printf("granted the capability %s to %s%s\n", json_text(grant, "capability"),
                     json_text(grant, "subject"), key_label_suffix(grant, "subject", nullptr).text);
    }
    caller_votes_warn_of_policy(&invocation->target, json);
    json_decref(json);
}

static int put_in_force(const struct invocation *invocation)
{
    struct command_error error = {0};
    const struct option_values approvers = option_values(invocation, OPTION_approver),
                               requesters = option_values(invocation, OPTION_requester),
                               reinstated = option_values(invocation, OPTION_reinstate);
    struct policy_people people = {option_words(&approvers), option_words(&requesters),
                                   .reinstated = option_words(&reinstated)};
    struct definition_flags flags;
    struct policy_change policy = {};

    if (policy_requesters_read(people.requesters, &people.requester_keys, &error) != APM_OK)
        return say_error(invocation, &error);
    if (definition_flags_read(invocation, &flags, &error) == APM_OK &&
        policy_change_open(&invocation->target,
                           (struct policy_request){invocation->args[0], flags.options,
                                                   has_option(invocation, OPTION_breaking)},
                           &policy, &error) == APM_OK &&
        schema_change_register(&policy.change, &error) == APM_OK) {
        json_t *granted = json_array();
        error.err = policy_grant(&policy.change, &people, granted, &error);
        const struct option_values keys = definition_flags_named_keys(invocation);
        key_naming_give_all(&policy.change.submitter, option_words(&keys));
        report(invocation, &policy.change, granted);
        json_decref(granted);
    }
    if (policy.change.lacks_approval)
        ask_for_approval(invocation, &policy.change, &error);
    schema_change_release(&policy.change);
    return say_error(invocation, &error);
}

int cmd_approval_policy(const struct invocation *invocation)
{
    bool changes = definition_flags_are_given(invocation) ||
                   has_option(invocation, OPTION_requester) ||
                   has_option(invocation, OPTION_reinstate);

    if (changes && invocation->n_args == 0)
        return say_usage(invocation, "name the policy, as in `apm2 approval policy deploy ...`");
    return changes ? put_in_force(invocation) : show(invocation);
}
