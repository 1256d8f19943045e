#include "services/cli/front/decision_command.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/governance/t0_change.h"

int cmd_governance_replace_t0(const struct invocation *invocation)
{
    const struct option_values keys = option_values(invocation, OPTION_t0_key);
    struct t0_request request = {option_words(&keys),
                                 .may_be_plain = has_option(invocation, OPTION_plain)};
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = parse_u64(invocation, OPTION_threshold, (struct bounds){1, keys.n},
                        &request.threshold, &error);
    if (err == APM_OK)
        err = t0_change_propose(&invocation->target, &options.terms, &request, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
