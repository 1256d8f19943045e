#include "services/cli/observe/reporting.h"

int cmd_observe_remove(const struct invocation *invocation)
{
    const struct apm2_observation item = {.op = APM2_OBSERVE_REMOVE,
                                          .id = invocation->args[0],
                                          .kind = invocation->option[OPTION_kind],
                                          .json =
                                              invocation->n_args > 1 ? invocation->args[1] : NULL};

    return reporting_send(invocation, &item);
}
