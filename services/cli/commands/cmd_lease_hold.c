#include "services/cli/lease/hold.h"

#include <stdio.h>
#include <unistd.h>

#include "common/pure/event/event.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned TTL_DEFAULT_MS = 30000;
/* As good as for ever. */
#define WAIT_DEFAULT_MS EVENT_TTL_MAX_MS

/* Names the process, so that two on one host are told apart. */
static void default_holder(char out[ID_BYTES_MAX + 1])
{
    char host[ID_BYTES_MAX - 20] = "";

    (void)gethostname(host, sizeof(host) - 1);
    (void)snprintf(out, ID_BYTES_MAX + 1, "%s:%ld", host[0] != 0 ? host : "host", (long)getpid());
}

static enum apm_err read_cron_options(struct hold_task *task, struct command_error *error)
{
    const struct invocation *invocation = task->invocation;
    uint64_t code = 0;
    enum apm_err err =
        parse_u64(invocation, OPTION_conflict_exit_code, (struct bounds){0, 255}, &code, error);

    task->has_conflict_exit_code = has_option(invocation, OPTION_conflict_exit_code);
    task->conflict_exit_code = (int)code;
    if (err == APM_OK)
        err = parse_ms(invocation, OPTION_at_least, &task->at_least_ms, error);
    if (err == APM_OK && task->at_least_ms > EVENT_TTL_MAX_MS)
        return command_fail(error, APM_ERR_USAGE, "--at-least: a lease must last 365d or less");
    return err;
}

int cmd_lease_hold(const struct invocation *invocation)
{
    struct command_error error = {0};
    char holder[ID_BYTES_MAX + 1];
    struct hold_task task = {
        .invocation = invocation,
        .holder = invocation->option[OPTION_holder],
        .ttl_ms = TTL_DEFAULT_MS,
        .waits = has_option(invocation, OPTION_wait),
        .wait_max_ms = WAIT_DEFAULT_MS,
    };

    if (parse_ms(invocation, OPTION_timeout, &task.wait_max_ms, &error) != APM_OK ||
        read_cron_options(&task, &error) != APM_OK)
        return say_error(invocation, &error);
    if (has_option(invocation, OPTION_ttl) &&
        parse_ms(invocation, OPTION_ttl, &task.ttl_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    if (task.ttl_ms < HOLD_TTL_MIN_MS)
        return say_usage(invocation, "--ttl has to be 1s or longer");
    if (parse_check_lease_ttl(task.ttl_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    default_holder(holder);
    if (task.holder == nullptr)
        task.holder = holder;
    return hold(&task);
}
