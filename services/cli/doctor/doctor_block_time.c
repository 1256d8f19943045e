/* Does block time follow the clocks? */
#include "services/cli/doctor/doctor.h"

#include "common/pure/base/quantity.h"
#include "common/pure/health/verdict.h"
#include "services/cli/cluster/ask.h"
#include "services/cli/output/output_text.h"

void doctor_block_time(struct doctor *doctor)
{
    const struct question question = {.verb = "block_time", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *body = NULL;

    if (!doctor->is_running || ask_one(doctor->node, &question, &body, &ignored) != APM_OK)
        return; /* doctor_versions names services that do not answer, or are too old */
    json_int_t step_ms = json_integer_value(json_object_get(body, "step_ms"));
    if (json_u64(body, "ahead_ms") >= BLOCK_TIME_AHEAD_MS) {
        doctor_report(doctor, FINDING_BAD, "time",
                      "block time is %s ahead of the validators' clocks, so leases may not end",
                      duration_roughly(json_u64(body, "ahead_ms")).text);
        doctor_next(doctor, "apm2 governance rewind-time  # if the clocks are right");
    } else if (step_ms != 0) {
        doctor_report(doctor, FINDING_WARN, "time",
                      "this host's clock is %s %s the time that the node goes by",
                      duration_roughly((uint64_t)(step_ms < 0 ? -step_ms : step_ms)).text,
                      step_ms < 0 ? "behind" : "ahead of");
        doctor_next(doctor,
                    "chronyc tracking  # if the clock is right: apm2 consensus accept-clock");
    }
    json_decref(body);
}
