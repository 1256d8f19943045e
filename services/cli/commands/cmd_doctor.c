#include "services/cli/front/host_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/doctor/checkup.h"
#include "services/cli/output/output_json.h"

int cmd_doctor(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct checkup checkup;

    if (checkup_node(&invocation->target, &checkup, &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        output_json(checkup.findings);
    else
        doctor_print(invocation, checkup.findings);
    json_decref(checkup.findings);
    return checkup.is_bad ? apm_err_exit(APM_ERR_UNHEALTHY) : 0;
}
