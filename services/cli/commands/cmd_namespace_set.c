#include "common/pure/governance/parameter.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/namespace_change.h"

static bool is_either(const char *value, const char *one, const char *other)
{
    return value != nullptr && (strcmp(value, one) == 0 || strcmp(value, other) == 0);
}

int cmd_namespace_set(const struct invocation *invocation)
{
    const char *clock = invocation->option[OPTION_clock], *reads = invocation->option[OPTION_reads];
    struct command_error error = {0};
    struct decision_options options;
    char assignment[ID_BYTES_MAX + 32];

    if (clock != nullptr && reads != nullptr)
        return say_usage(invocation, "give --clock or --reads, not both");
    if (!is_either(clock, "hlc", "wall") && !is_either(reads, READS_BY_PREFIX, READS_OF_ALL))
        return say_usage(invocation, "say --clock hlc or --clock wall");
    (void)snprintf(assignment, sizeof(assignment), "%s.%s=%s", clock != nullptr ? "clock" : "reads",
                   invocation->args[0], clock != nullptr ? clock : reads);
    enum apm_err err = decision_options_read(invocation, &options, &error);
    if (err == APM_OK)
        err = namespace_change_set(&invocation->target, &options.terms, invocation->args[0],
                                   assignment, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
