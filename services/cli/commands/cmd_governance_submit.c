#include <stdlib.h>
#include <unistd.h>

#include "services/cli/front/decision_command.h"
#include "services/cli/front/recovery_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/submitting.h"
#include "services/cli/ops/governance/survivors.h"

/* Or the beginning of one; anything else is a file's name, if a mistyped one. */
static bool is_id(const char *text)
{
    return text[0] != 0 && text[strspn(text, "0123456789abcdef")] == 0;
}

static int submit_recovery(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    if (recovery_plan_read(path, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    const enum apm_err err = survivors_recover(&invocation->target, plan, &error);
    if (err == APM_OK)
        recovery_report_done(invocation, plan);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

int cmd_governance_submit(const struct invocation *invocation)
{
    const char *what = invocation->args[0];
    const bool is_known = access(what, F_OK) != 0 && is_id(what);
    struct command_error error = {0};
    struct decision_options options;

    if (invocation->n_args > 1 && (is_known || recovery_is_file(what)))
        return say_usage(invocation, "%s: unexpected; only the files of a proposal can be merged",
                         invocation->args[1]);
    if (recovery_is_file(what))
        return submit_recovery(invocation, what);
    enum apm_err err = decision_options_read(invocation, &options, &error);
    if (err == APM_OK)
        err = is_known ? submitting_known(&invocation->target, &options.terms, what, &error)
                       : submitting_files(&invocation->target, &options.terms,
                                          (struct word_list){invocation->args, invocation->n_args},
                                          &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
