#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/governance/decide.h"
#include "services/cli/line/say.h"

static bool is_either(const char *value, const char *one, const char *other)
{
    return value != nullptr && (strcmp(value, one) == 0 || strcmp(value, other) == 0);
}

static enum apm_err check(const struct invocation *invocation, const char *name,
                          struct command_error *error)
{
    const char *clock = invocation->option[OPTION_clock], *reads = invocation->option[OPTION_reads];
    struct board *board = nullptr;

    if (clock != nullptr && reads != nullptr)
        return command_fail(error, APM_ERR_USAGE, "give --clock or --reads, not both");
    if (!is_either(clock, "hlc", "wall") && !is_either(reads, READS_BY_PREFIX, READS_OF_ALL))
        return command_fail(error, APM_ERR_USAGE, "say --clock hlc or --clock wall");
    enum apm_err err = board_open(&invocation->target, &board, error);
    if (err == APM_OK && !board_has_space(board, log_text(name))) {
        err = command_fail(error, APM_ERR_NOT_FOUND, "there is no namespace %s", name);
        command_hint(error, "apm2 namespace list");
    }
    board_destroy(&board);
    return err;
}

int cmd_namespace_set(const struct invocation *invocation)
{
    struct command_error error = {0};
    const char *name = invocation->args[0];
    const char *clock = invocation->option[OPTION_clock];
    char assignment[ID_BYTES_MAX + 32];

    if (check(invocation, name, &error) != APM_OK)
        return say_error(invocation, &error);
    (void)snprintf(assignment, sizeof(assignment), "%s.%s=%s", clock != nullptr ? "clock" : "reads",
                   name, clock != nullptr ? clock : invocation->option[OPTION_reads]);
    return decide_parameter(invocation, assignment);
}
