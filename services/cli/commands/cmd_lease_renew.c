#include "services/cli/front/lease_command.h"
#include "services/cli/line/parse_value.h"

int cmd_lease_renew(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t ttl_ms = 0;
    if (parse_ms(invocation, OPTION_ttl, &ttl_ms, &error) != APM_OK ||
        parse_check_lease_ttl(ttl_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    return lease_command(invocation, EVENT_LeaseRenewed,
                         json_pack("{s:I}", "ttl_ms", (json_int_t)ttl_ms));
}
