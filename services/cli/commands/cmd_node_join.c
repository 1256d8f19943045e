#include "services/cli/front/host_report.h"
#include "services/cli/line/host_options.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/host/joiner.h"

int cmd_node_join(const struct invocation *invocation)
{
    const struct target host = host_target(&invocation->target);
    struct host_request request = host_options_read(invocation);
    struct command_error error = {0};
    struct token token;
    struct card card;

    request.id = token.id;
    if (token_read(invocation->option[OPTION_token], &token, &error) != APM_OK ||
        host_setup(&host, &request, &card, &error) != APM_OK ||
        joiner_run(&host, &token, request.protection, &error) != APM_OK)
        return say_error(invocation, &error);
    host_report_joined(invocation, token.id);
    return 0;
}
