#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/validator_change.h"

int cmd_consensus_add_validator(const struct invocation *invocation)
{
    const struct card_wish wish = {.id = invocation->option[OPTION_id],
                                   .address = invocation->option[OPTION_address]};
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = validator_change_add(&invocation->target, &options.terms,
                                   invocation->option[OPTION_key_file], &wish, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
