#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/voiding.h"

static int propose_void(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct decision_options options;
    enum apm_err err = decision_options_read(invocation, &options, &error);

    if (err == APM_OK)
        err = voiding_propose(&invocation->target, &options.terms, invocation->args[0],
                              invocation->option[OPTION_output], &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

static int refuse_without_t0(const struct invocation *invocation)
{
    struct command_error error = {0};

    (void)command_fail(&error, APM_ERR_USAGE,
                       "only T0 can withdraw a proposal so that no signed copy takes effect");
    command_hint(&error, "add --approve-with PEM..., or --output FILE for offline keys; --unlist "
                         "only takes it off the nodes' list");
    return say_error(invocation, &error);
}

int cmd_governance_withdraw(const struct invocation *invocation)
{
    const bool has_t0 =
        has_option(invocation, OPTION_approve_with) || has_option(invocation, OPTION_output);
    struct command_error error = {0};

    if (!has_option(invocation, OPTION_unlist))
        return has_t0 ? propose_void(invocation) : refuse_without_t0(invocation);
    if (has_t0 || has_option(invocation, OPTION_ttl) || has_option(invocation, OPTION_wait))
        return say_usage(invocation,
                         "--approve-with, --output, --ttl and --wait are for a void, not --unlist");
    if (invocation->n_args > 1)
        return say_usage(invocation, "%s: unexpected; --unlist takes one proposal",
                         invocation->args[1]);
    const enum apm_err err = voiding_unlist(&invocation->target, invocation->args[0], &error);
    if (err == APM_OK && !say_is_json(invocation))
        (void)printf("taken off the list; a signed copy can take effect until it expires\n");
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
