#include "services/cli/front/host_report.h"
#include "services/cli/line/key_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/host/joiner.h"

int cmd_consensus_join(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct token token;

    if (token_read(invocation->option[OPTION_token], &token, &error) != APM_OK ||
        joiner_run(&invocation->target, &token, key_options_protection(invocation), &error) !=
            APM_OK)
        return say_error(invocation, &error);
    host_report_joined(invocation, token.id);
    return 0;
}
