#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/validator_change.h"

int cmd_consensus_rotate_key(const struct invocation *invocation)
{
    const struct take_up files = {
        invocation->option[OPTION_id], invocation->option[OPTION_key_file],
        has_option(invocation, OPTION_plain), has_option(invocation, OPTION_force)};
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = validator_change_rotate(&invocation->target, &options.terms, &files, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
