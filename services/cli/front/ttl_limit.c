#include "services/cli/front/ttl_limit.h"

#include "common/pure/event/event.h"
#include "common/pure/event/outcome.h"
#include "services/cli/line/parse_value.h"

enum apm_err ttl_limit_read(const struct invocation *invocation, uint64_t *ret_ms,
                            struct command_error *ret_error)
{
    uint64_t limit_ms = 0;

    if (parse_ms(invocation, OPTION_lease_ttl_max, &limit_ms, ret_error) != APM_OK)
        return ret_error->err;
    if (has_option(invocation, OPTION_lease_ttl_max) &&
        (limit_ms == 0 || limit_ms > EVENT_TTL_MAX_MS))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--lease-ttl-max %s: expected a time from 1ms to 365d",
                            invocation->option[OPTION_lease_ttl_max]);
    *ret_ms = limit_ms;
    return APM_OK;
}

int ttl_limit_report_failure(const struct invocation *invocation, uint8_t outcome)
{
    struct command_error error = {0};

    (void)command_reject(&error, outcome,
                         "%s was granted, but with its parent's limit instead of --lease-ttl-max",
                         invocation->args[0]);
    command_hint(&error, "`apm2 capability list` shows it; amend or revoke it");
    return say_error(invocation, &error);
}
