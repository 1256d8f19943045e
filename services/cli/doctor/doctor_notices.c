/* What consensus wants an operator to act on in time, such as a table that is nearly full. */
#include "services/cli/doctor/doctor.h"

#include "services/cli/cluster/ask.h"
#include "services/cli/output/output_text.h"

void doctor_notices(struct doctor *doctor)
{
    const struct question question = {.verb = "status", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *status = NULL;
    const json_t *notice = NULL;
    size_t i = 0;

    if (!doctor->is_running || ask_one(doctor->node, &question, &status, &ignored) != APM_OK)
        return; /* doctor_versions names services that do not answer */
    json_array_foreach(json_object_get(status, "notices"), i, notice)
    {
        doctor_report(doctor, FINDING_WARN, json_text(notice, "subject"), "%s",
                      json_text(notice, "text"));
        doctor_next(doctor, "%s", json_text(notice, "command"));
    }
    json_decref(status);
}
