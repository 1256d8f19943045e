#include <stdio.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/ledger/local_refill.h"
#include "services/cli/ops/ledger/own_node.h"

typedef unsigned long long ull;

int cmd_ledger_refill(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct own_node own;

    enum apm_err err = own_node_open(&invocation->target, "apm2-ledger-refill", &own, &error);
    struct local_refill job = {.conf = own.conf, .genesis = own.genesis, .database = &own.database};
    if (err == APM_OK)
        err = local_refill_complete(&own.target, &job,
                                    invocation->n_args > 0 ? invocation->args[0] : nullptr, &error);
    if (err == APM_OK && say_is_json(invocation))
        (void)printf("{\"blocks\": %llu, \"floor\": %llu}\n", (ull)job.n_blocks, (ull)job.floor);
    else if (err == APM_OK)
        (void)printf("%llu blocks came back. %s has those from %llu on, and with ledger_retention "
                     "%s none is missing\n",
                     (ull)job.n_blocks, own.node.name, (ull)job.floor + 1,
                     conf_str(own.conf, SETTING_ledger_retention));
    own_node_close(&own);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
