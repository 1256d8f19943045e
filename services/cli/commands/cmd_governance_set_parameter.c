#include "common/platform/os/log.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "services/cli/front/closing_report.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/base/room_text.h"
#include "services/cli/ops/governance/parameter_change.h"

int cmd_governance_set_parameter(const struct invocation *invocation)
{
    const char *assignment = invocation->args[0];
    struct command_error error = {0};
    struct decision_options options;
    char room[32];
    uint32_t mib = 0;

    if (parameter_is_rewind(log_text(assignment)))
        return cmd_governance_rewind_time(invocation);
    enum apm_err err = parse_names_room(assignment) ? parse_room(assignment, &mib, &error)
                                                    : parameter_change_check(assignment, &error);
    if (err == APM_OK)
        err = decision_options_read(invocation, &options, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    (void)snprintf(room, sizeof(room), ROOM_PREFIX "%u" ROOM_UNIT, mib);
    (void)closing_print(invocation, parameter_rules(log_text(assignment)));
    err = parameter_change_propose(&invocation->target, &options.terms,
                                   mib != 0 ? room : assignment, &error);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
