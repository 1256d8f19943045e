#include "services/cli/front/service_report.h"
#include "services/cli/line/command.h"
#include "services/cli/ops/cluster/service_verb.h"

int cmd_service_start(const struct invocation *invocation)
{
    return service_verb_run(invocation, SERVICE_START);
}
