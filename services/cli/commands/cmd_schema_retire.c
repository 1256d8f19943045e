#include <stdio.h>

#include "common/platform/schema/definition_retire.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/policy_change.h"
#include "services/cli/output/output_json.h"

static enum apm_err make_retired(struct schema_change *change, struct command_error *error)
{
    struct error_detail detail = {""};
    struct retirement retirement;
    const enum apm_err err = definition_retire(change->present, &retirement, &detail);

    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    change->wanted = retirement.definition;
    if (retirement.is_looser && !change->accepts_breaks)
        return command_fail(error, APM_ERR_REJECTED, RETIREMENT_LOOSENS);
    return APM_OK;
}

static void print(const struct invocation *invocation, const struct schema_change *change)
{
    const bool is_free = change->present == nullptr;
    json_t *json = json_pack("{s:s, s:s, s:s, s:I, s:b, s:b}", "prefix", change->prefix,
                             "namespace", change->row.space, "type", change->row.type, "version",
                             (json_int_t)change->row.version, "changed", !change->is_unchanged,
                             "free", is_free);

    if (say_is_json(invocation))
        output_json(json);
    else if (is_free)
        (void)printf("%s is retired, and the prefix %s is free\n", change->row.type,
                     change->prefix);
    else
        (void)printf("%s is retired; the prefix %s is free once its objects have lapsed or `apm2 "
                     "object delete` has removed them\n",
                     change->row.type, change->prefix);
    json_decref(json);
}

int cmd_schema_retire(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct policy_change policy;
    struct schema_change *change = &policy.change;

    if (policy_change_open_existing(&invocation->target, invocation->args[0],
                                    has_option(invocation, OPTION_breaking), &policy,
                                    &error) == APM_OK &&
        make_retired(change, &error) == APM_OK &&
        confirm(invocation, "The type will get no new objects, and its objects can then be deleted",
                &error) == APM_OK &&
        schema_change_register(change, &error) == APM_OK)
        print(invocation, change);
    if (change->is_proposed) {
        schema_change_ask_approvers(change, &error);
        const struct command_error usual = error;
        command_hint(&error,
                     "%-s. In a joint namespace, T0 can do it instead: `apm2 namespace plan FILE "
                     "--retire %s`",
                     usual.hint, change->prefix);
    }
    schema_change_release(change);
    return say_error(invocation, &error);
}
