/* The reasons of the node's verdict, and its notices of what to act on in time. */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "common/pure/health/reason_table.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_verdict.h"

/* Any other reason is a warning with the subject "health": it may be about another node, which must
 * not change the exit code here. */
static const struct placement {
    enum reason_id id;
    const char *subject;
    enum finding_level level;
} placements[] = {
    {HEALTH_block_time_in_future, "time", FINDING_BAD},
    {HEALTH_clock_jumped, "time", FINDING_WARN},
    {HEALTH_merge_lags, "observed", FINDING_WARN},
    {HEALTH_anchors_stopped, "observed", FINDING_WARN},
    {HEALTH_observations_damaged, "observed", FINDING_WARN},
    {HEALTH_state_differs, "states", FINDING_WARN},
    {HEALTH_seeks_state, "states", FINDING_WARN},
    {HEALTH_fetches_state, "states", FINDING_WARN},
    {HEALTH_installs_state, "states", FINDING_WARN},
    {HEALTH_no_state_offered, "states", FINDING_WARN},
    {HEALTH_state_not_stored, "states", FINDING_WARN},
    {HEALTH_blocks_pruned, "states", FINDING_WARN},
    {HEALTH_rules_unknown, "states", FINDING_WARN},
    {HEALTH_signer_hangs, "health", FINDING_BAD},
};

static struct placement placement_of(const json_t *reason)
{
    const enum reason_id id = reason_id_named(json_text(reason, "id"));

    for (size_t i = 0; i < N_ELEMENTS(placements); i++)
        if (placements[i].id == id)
            return placements[i];
    return (struct placement){id, "health", FINDING_WARN};
}

static json_t *find_text(const json_t *findings, const char *text)
{
    for (size_t i = 0; i < json_array_size(findings); i++)
        if (strcmp(json_text(json_array_get(findings, i), "text"), text) == 0)
            return json_array_get(findings, i);
    return nullptr;
}

/* The doctor's own trial may have found the same fault, in the same words. */
static void report_reason(struct doctor *doctor, const json_t *reason)
{
    const char *text = json_text(reason, "text"), *command = json_text(reason, "command");
    const struct placement placement = placement_of(reason);
    const struct command_text this_command =
        remedy_ask_here(cluster_host_of(doctor->node), "doctor", doctor->node->name);
    const struct command_text this_command_there =
        remedy_ask(cluster_host_of(doctor->node), "doctor", doctor->node->name);

    if (find_text(doctor->findings, text) == nullptr) {
        doctor_report(doctor, placement.level, placement.subject, "%s", text);
        if (strcmp(command, this_command.text) == 0 ||
            strcmp(command, this_command_there.text) == 0)
            command = "# follow the other findings, or the runbook";
        doctor_next(doctor, "%-s", command);
    }
    json_t *finding = find_text(doctor->findings, text);
    (void)json_object_set(finding, "id", json_object_get(reason, "id"));
    (void)json_object_set(finding, "runbook", json_object_get(reason, "runbook"));
}

void doctor_verdict(struct doctor *doctor)
{
    const struct question question = {.verb = "status", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;
    const json_t *remark = nullptr;
    size_t i = 0;

    if (doctor->is_running && ask_one(doctor->node, &question, &status, &ignored) == APM_OK)
        node_verdict_complete(doctor->node, status);
    else
        status = node_verdict_without_consensus(doctor->node);
    if (strcmp(json_text(status, "health"), health_word(LEVEL_HEALTHY)) == 0)
        doctor_report(doctor, FINDING_OK, "health", "the node's status is healthy");
    json_array_foreach(json_object_get(status, "reasons"), i, remark)
    {
        report_reason(doctor, remark);
    }
    json_array_foreach(json_object_get(status, "notices"), i, remark)
    {
        doctor_report(doctor, FINDING_WARN, json_text(remark, "subject"), "%s",
                      json_text(remark, "text"));
        doctor_next(doctor, "%-s", json_text(remark, "command"));
    }
    json_decref(status);
}
