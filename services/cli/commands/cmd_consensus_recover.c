#include <stdlib.h>

#include "services/cli/front/decision_command.h"
#include "services/cli/front/recovery_report.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/governance/survivors.h"

/* The file goes to the holders of the other T0 keys. */
static enum apm_err write_file(const struct invocation *invocation, struct recovery_plan *plan,
                               struct word_list key_files, struct command_error *error)
{
    const char *output = invocation->option[OPTION_output];
    enum apm_err err = recovery_sign_with(plan, key_files, error);

    if (err == APM_OK)
        err = recovery_plan_write(plan, output, error);
    if (err == APM_OK)
        recovery_report(invocation, plan, output);
    return err;
}

static enum apm_err recover_at_once(const struct invocation *invocation, struct recovery_plan *plan,
                                    struct word_list key_files, struct command_error *error)
{
    if (key_files.n < plan->t0.threshold)
        return command_fail(error, APM_ERR_USAGE,
                            "%u of %u T0 keys have signed: give --output FILE for the others",
                            key_files.n, plan->t0.threshold);
    if (!say_is_json(invocation))
        recovery_describe(plan);
    (void)fflush(stdout);
    enum apm_err err = confirm(invocation,
                               "validators that are left out can never return with their old keys, "
                               "and blocks that no survivor has committed are lost, even if "
                               "their events were acknowledged",
                               error);
    if (err == APM_OK)
        err = survivors_recover_at_once(&invocation->target, plan, key_files, error);
    if (err == APM_OK)
        recovery_report_done(invocation, plan);
    return err;
}

int cmd_consensus_recover(const struct invocation *invocation)
{
    const struct option_values cards = option_values(invocation, OPTION_card);
    struct recovery_request request = {invocation->option[OPTION_reason], RECOVERY_TTL_MS,
                                       option_words(&cards), has_option(invocation, OPTION_output)};
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;
    struct decision_options options;

    enum apm_err err = decision_options_read_keys(invocation, &options, &error);
    if (err == APM_OK)
        err = parse_ms(invocation, OPTION_ttl, &request.ttl_ms, &error);
    if (err == APM_OK)
        err = survivors_plan(&invocation->target, &request, &plan, &error);
    if (err == APM_OK)
        err = (request.is_signed_later ? write_file : recover_at_once)(
            invocation, plan, options.terms.t0_keys, &error);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
