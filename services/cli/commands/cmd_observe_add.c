#include "common/pure/base/quantity.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"

int cmd_observe_add(const struct invocation *invocation)
{
    const char *amount = invocation->n_args > 0 ? invocation->args[0] : "1";
    const bool is_negative = amount[0] == '-';
    struct apm2_observation item = {.op = is_negative ? APM2_OBSERVE_SUBTRACT : APM2_OBSERVE_ADD,
                                    .id = invocation->option[OPTION_id],
                                    .kind = invocation->option[OPTION_kind]};

    if (!quantity_read(amount + is_negative, no_units, &item.amount) || item.amount > INT64_MAX)
        return say_usage(invocation,
                         "N: a whole number from -9223372036854775807 to 9223372036854775807");
    struct observer observer;
    if (observer_start(invocation, APM2_OBSERVE_GET, OBSERVE_UNCONNECTED, &observer) == APM_OK)
        observer_report(invocation, &observer, &item);
    return observer_finish(invocation, &observer);
}
