/* Can a token of this cluster be mistaken for the number of another record? */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/ops/cluster/ask.h"

void doctor_revisions(struct doctor *doctor)
{
    const struct question question = {.verb = "parameters", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *body = nullptr;

    if (!doctor->is_running || ask_one(doctor->node, &question, &body, &ignored) != APM_OK)
        return;
    const unsigned long long offset = json_u64(body, "token_offset");
    json_decref(body);
    if (offset == 0 || offset >= PARAMETER_REVISIONS_SAFE)
        return;
    doctor_report(doctor, FINDING_WARN, "revisions",
                  "tokens are only %llu above their records' numbers, so a client of APM2 0.3.0 or "
                  "older can look up or prove the wrong record",
                  offset);
    doctor_next(doctor,
                "apm2 governance set-parameter " PARAMETER_REVISIONS_PREFIX
                "%llu, unless a client keeps revisions in 32 bits",
                (unsigned long long)PARAMETER_REVISIONS_SAFE);
}
