#include <stdlib.h>

#include "services/cli/front/proposal_report.h"
#include "services/cli/front/recovery_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/approving.h"

static int sign_recovery(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    if (recovery_sign_file(path, invocation->target.key, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    recovery_report(invocation, plan, path);
    free(plan);
    return 0;
}

int cmd_governance_sign(const struct invocation *invocation)
{
    const char *path = invocation->args[0];
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;

    if (recovery_is_file(path))
        return sign_recovery(invocation, path);
    enum apm_err err = proposal_read(path, &proposal, &detail);
    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    if (err == APM_OK)
        err = proposal_review(invocation, proposal, &error);
    if (err == APM_OK)
        err = approving_sign_file(proposal, path, invocation->target.key, &error);
    if (err == APM_OK)
        proposal_report(invocation, proposal, path);
    proposal_destroy(&proposal);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
