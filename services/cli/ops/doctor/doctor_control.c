/* Which single keys control the cluster or one of its namespaces. That is a choice and no fault, so
 * the only warning is for a joint namespace whose T0 depends on one key. */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/control_text.h"

void doctor_control(struct doctor *doctor)
{
    const struct question question = {.verb = "namespaces", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *body = nullptr;
    bool has_joint = false;

    if (!doctor->is_running || ask_one(doctor->node, &question, &body, &ignored) != APM_OK)
        return;
    const json_t *rows = json_object_get(body, "namespaces");
    const unsigned long long needed = json_u64(body, "t0_threshold"), n = json_u64(body, "t0_keys");
    for (size_t i = 0; needed > 0 && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        has_joint |= json_flag(row, "joint");
        doctor_report(doctor, FINDING_OK, "control", "who can act alone in %s: %s",
                      json_text(row, "name"), control_text(body, row).text);
    }
    if (has_joint && (needed == 1 || needed == n)) {
        doctor_report(doctor, FINDING_WARN, "control",
                      "%llu of %llu T0 keys must agree, so one holder can %s", needed, n,
                      needed == 1 ? "decide for all members"
                                  : "block every change, even its own expulsion");
        doctor_next(doctor, "apm2 help governance replace-t0");
    }
    json_decref(body);
}
