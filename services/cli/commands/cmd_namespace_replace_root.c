#include "services/cli/front/decision_command.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/namespace_change.h"

int cmd_namespace_replace_root(const struct invocation *invocation)
{
    const struct root_request request = {invocation->args[0], invocation->option[OPTION_grantee],
                                         invocation->option[OPTION_id],
                                         has_option(invocation, OPTION_keep_delegations),
                                         has_option(invocation, OPTION_release_leases)};
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = key_options_check_root(invocation, OPTION_grantee, &error);
    if (err == APM_OK)
        err = namespace_change_root(&invocation->target, &options.terms, &request, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
