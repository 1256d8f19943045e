#include "services/cli/approval/policy_command.h"

#include <stdlib.h>

#include "services/cli/line/definition_flags.h"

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

static enum apm_err make_first(struct schema_change *change,
                               const struct definition_options *options,
                               struct command_error *error)
{
    struct error_detail detail = {""};

    if (options->n_approvers == 0 || options->need == 0) {
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "there is no policy %s; a new one needs --approver and --need",
                           change->writer.invocation->args[0]);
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
    enum apm_err err = definition_of_json(json, options, &change->wanted, &detail);
    json_decref(json);
    return err == APM_OK ? APM_OK : command_fail(error, err, "%s", detail.text);
}

static int by_bytes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct key));
}

enum apm_err policy_change_open(const struct invocation *invocation, struct policy_change *policy,
                                struct command_error *ret_error)
{
    struct schema_change *change = &policy->change;
    struct definition_flags flags;

    *change = (struct schema_change){.writer = {.invocation = invocation}};
    enum apm_err err = policy_prefix(invocation->args[0], policy->prefix, ret_error);
    if (err == APM_OK)
        err = definition_flags_read(invocation, &flags, ret_error);
    if (err == APM_OK)
        err = schema_change_open(invocation, policy->prefix, change, ret_error);
    if (err != APM_OK)
        return err;
    /* Approvers who type the keys in another order mean the same version. */
    qsort(flags.keys, flags.options.n_approvers, sizeof(struct key), by_bytes);
    return change->present == NULL ? make_first(change, &flags.options, ret_error)
                                   : make_next(change, &flags.options, ret_error);
}
