#include "common/pure/base/quantity.h"
#include "services/cli/observe/reporting.h"

int cmd_observe_add(const struct invocation *invocation)
{
    struct apm2_observation item = {.op = APM2_OBSERVE_ADD,
                                    .id = invocation->option[OPTION_id],
                                    .kind = invocation->option[OPTION_kind],
                                    .amount = 1};

    if (invocation->n_args > 0 &&
        (!quantity_read(invocation->args[0], no_units, &item.amount) || item.amount > INT64_MAX))
        return say_usage(invocation, "N: a whole number from 0 to 9223372036854775807");
    return reporting_send(invocation, &item);
}
