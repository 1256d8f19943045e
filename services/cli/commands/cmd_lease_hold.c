#include "services/cli/ops/lease/hold.h"

#include <stdio.h>
#include <sys/stat.h>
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

static enum apm_err read_cron_options(const struct invocation *invocation, struct hold_task *task,
                                      struct command_error *error)
{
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

/* A terminal, a log file or the journal. Cron collects what it mails in a pipe or a deleted file.
 */
static bool is_wait_shown(const struct invocation *invocation, const struct hold_task *task)
{
    struct stat info;

    if (say_is_json(invocation))
        return false;
    if (has_option(invocation, OPTION_verbose) || isatty(STDERR_FILENO) == 1)
        return true;
    return !task->has_conflict_exit_code && fstat(STDERR_FILENO, &info) == 0 &&
           (S_ISSOCK(info.st_mode) || (S_ISREG(info.st_mode) && info.st_nlink > 0));
}

static int report(const void *invocation, const struct command_error *error)
{
    return say_error(invocation, error);
}

int cmd_lease_hold(const struct invocation *invocation)
{
    struct command_error error = {0};
    char holder[ID_BYTES_MAX + 1];
    struct hold_task task = {
        .target = &invocation->target,
        .resource = invocation->args[0],
        .program = invocation->program,
        .holder = invocation->option[OPTION_holder],
        .ttl_ms = TTL_DEFAULT_MS,
        .waits = has_option(invocation, OPTION_wait),
        .has_own_ttl = has_option(invocation, OPTION_ttl),
        .wait_max_ms = target_timeout(&invocation->target, WAIT_DEFAULT_MS),
        .reports_loss = say_is_json(invocation),
        .report = report,
        .context = invocation,
        .report_not_run = say_not_run,
    };

    if (read_cron_options(invocation, &task, &error) != APM_OK)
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
    task.tells_waiting = is_wait_shown(invocation, &task);
    return hold(&task);
}
