#include "services/cli/front/decision_command.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/namespace_change.h"

int cmd_namespace_create(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = key_options_check_root(invocation, OPTION_grantee, &error);
    if (err == APM_OK)
        err = namespace_change_create(&invocation->target, &options.terms, invocation->args[0],
                                      invocation->option[OPTION_grantee], &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
