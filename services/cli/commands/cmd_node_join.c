#include "services/cli/host/joiner.h"
#include "services/cli/host/host_setup.h"
#include "services/cli/line/say.h"

int cmd_node_join(const struct invocation *invocation)
{
    const struct invocation host = host_invocation(invocation);
    struct command_error error = {0};
    struct token token;
    struct card card;

    enum apm_err err = token_read(invocation->option[OPTION_token], &token, &error);
    if (err == APM_OK)
        err = host_setup(&host, token.id, &card, &error);
    return err == APM_OK ? joiner_run(&host) : say_error(invocation, &error);
}
