#include "services/cli/ops/approval/policy_change.h"

#include "common/platform/schema/definition_file.h"
#include "services/cli/ops/approval/approval_call.h"

#define SHIPPED_POLICY "adjudication"

enum apm_err policy_prefix(const char *name, char ret_prefix[EVENT_RESOURCE_MAX + 2],
                           struct command_error *ret_error)
{
    const size_t size = strlen(name);

    if (size == 0 || size >= EVENT_RESOURCE_MAX)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "a policy's name has 1 to %u characters, as in deploy",
                            EVENT_RESOURCE_MAX - 1);
    memcpy(ret_prefix, name, size);
    memcpy(ret_prefix + size, "/", 2);
    if (name[size - 1] == '/')
        ret_prefix[size] = 0;
    return APM_OK;
}

static enum apm_err make_first(struct schema_change *change, const char *name,
                               const struct definition_options *options,
                               struct command_error *error)
{
    struct error_detail detail = {""};

    if (options->n_approvers == 0 || options->need == 0) {
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "there is no policy %s; a new one needs --approver and --need", name);
        command_hint(error, "apm2 help approval policy");
        return error->err;
    }
    enum apm_err err = definition_load(SHIPPED_POLICY, options, &change->wanted, &detail);
    return err == APM_OK ? APM_OK : command_fail(error, err, "%s", detail.text);
}

static enum apm_err make_next(struct schema_change *change,
                              const struct definition_options *options, struct command_error *error)
{
    struct error_detail detail = {""};

    if (definition_approvers(change->present).need == 0)
        return command_fail(error, APM_ERR_REJECTED,
                            "%s is the prefix of the type %s, which has no approvers",
                            change->prefix, change->row.type);
    json_t *json = definition_json(change->present);
    if (options->n_approvers > 0 && options->need > 0) /* the options of a new policy */
        (void)json_object_del(json, "retired");
    enum apm_err err = definition_of_json(json, options, &change->wanted, &detail);
    json_decref(json);
    return err == APM_OK ? APM_OK : command_fail(error, err, "%s", detail.text);
}

enum apm_err policy_change_open(const struct target *target, struct policy_request request,
                                struct policy_change *policy, struct command_error *ret_error)
{
    struct schema_change *change = &policy->change;

    *change = (struct schema_change){};
    enum apm_err err = policy_prefix(request.name, policy->prefix, ret_error);
    if (err == APM_OK)
        err = schema_change_open(target, policy->prefix, request.accepts_breaks, change, ret_error);
    if (err != APM_OK)
        return err;
    /* Approvers who type the keys in another order mean the same version. */
    request.options.sorts_approvers = true;
    return change->present == nullptr
               ? make_first(change, request.name, &request.options, ret_error)
               : make_next(change, &request.options, ret_error);
}

enum apm_err policy_change_open_existing(const struct target *target, const char *name,
                                         bool accepts_breaks, struct policy_change *policy,
                                         struct command_error *ret_error)
{
    struct definition *definition = nullptr;
    struct schema_row row;

    policy->change = (struct schema_change){};
    if (schema_in_force(target, name, &row, &definition, ret_error) != APM_OK)
        return ret_error->err;
    definition_free(definition);
    if (row.version == 0 && policy_prefix(name, policy->prefix, ret_error) != APM_OK)
        return ret_error->err;
    const enum apm_err err = schema_change_open(target, row.version > 0 ? name : policy->prefix,
                                                accepts_breaks, &policy->change, ret_error);
    if (err != APM_OK || policy->change.present != nullptr)
        return err;
    (void)command_fail(ret_error, APM_ERR_NOT_FOUND, "no type or policy has the prefix %s", name);
    command_hint(ret_error, "apm2 schema list");
    return ret_error->err;
}

enum apm_err policy_standing(const struct schema_change *change, json_t **ret_policy,
                             struct command_error *ret_error)
{
    json_t *body = nullptr;
    const enum apm_err err = approval_call(
        &change->submitter,
        (struct apm2_approval_task){.verb = APM2_APPROVAL_POLICIES, .policy = change->prefix},
        &body, ret_error);

    if (err == APM_OK)
        *ret_policy = json_incref(json_array_get(json_object_get(body, "policies"), 0));
    json_decref(body);
    return err;
}
