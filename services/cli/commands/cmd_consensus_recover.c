#include <stdlib.h>

#include "services/cli/governance/pausing.h"
#include "services/cli/governance/survivors.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"

/* The file goes to the holders of the other T0 keys. */
static enum apm_err write_file(const struct invocation *invocation, struct recovery_plan *plan,
                               struct command_error *error)
{
    const char *output = invocation->option[OPTION_output];
    struct error_detail detail = {""};
    enum apm_err err = recovery_approve_with(invocation, plan, error);

    if (err != APM_OK)
        return err;
    err = recovery_write(plan, output, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    recovery_report(invocation, plan, output);
    return APM_OK;
}

static enum apm_err recover_at_once(const struct invocation *invocation, struct recovery_plan *plan,
                                    struct command_error *error)
{
    if (recovery_keys_given(invocation) < plan->t0.threshold)
        return command_fail(error, APM_ERR_USAGE,
                            "%u of %u T0 keys have signed: give --output FILE for the others",
                            recovery_keys_given(invocation), plan->t0.threshold);
    if (!say_is_json(invocation))
        recovery_describe(plan);
    (void)fflush(stdout);
    enum apm_err err = confirm(invocation,
                               "validators that are left out can never return with their old keys, "
                               "and blocks that no survivor has committed are lost, even if "
                               "their events were acknowledged",
                               error);
    if (err != APM_OK)
        return err;
    err = survivors_hold(&invocation->target, plan, error);
    if (err == APM_OK)
        err = recovery_approve_with(invocation, plan, error);
    if (err == APM_OK)
        err = survivors_recover(invocation, plan, error);
    if (err != APM_OK)
        pausing_hold(&invocation->target, 0);
    return err;
}

int cmd_consensus_recover(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    enum apm_err err = recovery_check_args(invocation, &error);
    if (err == APM_OK)
        err = survivors_plan(invocation, &plan, &error);
    if (err == APM_OK)
        err = has_option(invocation, OPTION_output) ? write_file(invocation, plan, &error)
                                                    : recover_at_once(invocation, plan, &error);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
