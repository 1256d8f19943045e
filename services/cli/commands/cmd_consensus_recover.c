#include <stdlib.h>

#include "services/cli/governance/survivors.h"
#include "services/cli/line/confirm.h"

/* With enough keys at hand it is done at once; otherwise a file goes to the others. */
static enum apm_err go_on(const struct invocation *invocation, const struct recovery_plan *plan,
                          struct command_error *error)
{
    const char *output = invocation->option[OPTION_output];
    struct error_detail detail = {""};
    bool is_signed = recovery_signatures(plan) >= plan->t0.threshold;

    if (output == NULL && !is_signed)
        return command_fail(error, APM_ERR_USAGE,
                            "%u of %u T0 keys have signed: give --output FILE for the others",
                            recovery_signatures(plan), plan->t0.threshold);
    if (output != NULL) {
        enum apm_err err = recovery_write(plan, output, &detail);
        if (err != APM_OK)
            return command_fail(error, err, "%s", detail.text);
        recovery_report(invocation, plan, output);
        return APM_OK;
    }
    enum apm_err err = confirm(invocation,
                               "validators that are left out can never return with their old keys, "
                               "and blocks that no survivor has committed are lost, even if "
                               "their events were acknowledged",
                               error);
    return err == APM_OK ? survivors_recover(invocation, plan, error) : err;
}

int cmd_consensus_recover(const struct invocation *invocation)
{
    const char *reason = invocation->option[OPTION_reason];
    struct command_error error = {0};
    struct recovery_plan *plan = NULL;

    enum apm_err err = recovery_check_args(invocation, &error);
    if (err == APM_OK)
        err = survivors_plan(invocation, reason != NULL ? reason : RECOVERY_REASON, &plan, &error);
    if (err == APM_OK)
        err = recovery_approve_with(invocation, plan, &error);
    if (err == APM_OK)
        err = go_on(invocation, plan, &error);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
