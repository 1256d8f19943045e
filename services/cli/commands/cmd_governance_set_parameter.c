#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/platform/os/log.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "services/cli/governance/decide.h"
#include "services/cli/ops/governance/raise_limit.h"
#include "services/cli/governance/rewind.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/base/room_text.h"

static enum apm_err check(const char *assignment, struct command_error *error)
{
    struct changeable_parameters parameters = {0};
    struct limit_choice choice;

    if (limit_named(log_text(assignment)) != LIMITS)
        return raise_limit_parse(assignment, &choice, error);
    if (parameter_assign(&parameters, log_text(assignment)) ||
        parameter_revisions(log_text(assignment)) != 0 ||
        parameter_raises_revisions(log_text(assignment)))
        return APM_OK;
    if (strncmp(assignment, PARAMETER_REVISIONS_PREFIX, strlen(PARAMETER_REVISIONS_PREFIX)) == 0)
        return command_fail(error, APM_ERR_USAGE,
                            "%s: give a number from 1 to %" PRIu64 ", or " PARAMETER_RAISE_REVISIONS
                            " for about 2^51",
                            assignment, PARAMETER_REVISIONS_MAX);
#define NAME(name, lowest, highest) " " #name "=" #lowest ".." #highest
#define LIMIT(name, fallback, highest, what) " " #name "=N"
    (void)command_fail(
        error, APM_ERR_USAGE, "%s: what may change while the cluster runs is%s", assignment,
        RULES_PARAMETER(NAME)
            RAISABLE_LIMITS(LIMIT) " room=SIZE revisions=N " PARAMETER_RAISE_REVISIONS);
#undef LIMIT
#undef NAME
    command_hint(error, "apm2 governance parameters");
    return APM_ERR_USAGE;
}

static int propose_room(const struct invocation *invocation)
{
    struct command_error error = {0};
    char assignment[32];
    uint32_t mib = 0;

    if (parse_room(invocation->args[0], &mib, &error) != APM_OK)
        return say_error(invocation, &error);
    (void)snprintf(assignment, sizeof(assignment), ROOM_PREFIX "%u" ROOM_UNIT, mib);
    return decide_parameter(invocation, assignment);
}

int cmd_governance_set_parameter(const struct invocation *invocation)
{
    struct command_error error = {0};

    if (parameter_is_rewind(log_text(invocation->args[0])))
        return rewind_propose(invocation);
    if (parse_names_room(invocation->args[0]))
        return propose_room(invocation);
    return check(invocation->args[0], &error) == APM_OK
               ? decide_parameter(invocation, invocation->args[0])
               : say_error(invocation, &error);
}
