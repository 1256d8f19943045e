/* The signer's safety record: without the newest one a validator must not sign, so it observes.
 * This is the place that tells the way back. */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "common/platform/keys/keygen.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned PATH_BYTES = 1200;

static void tell_way_back(struct doctor *doctor, const char *why)
{
    char path[PATH_BYTES];
    const struct command_text restart = cluster_remedy(doctor->node, REMEDY_RESTART);
    if (!keygen_sibling(conf_str(doctor->conf, SETTING_key_file), "safety", path, sizeof(path)))
        return;
    doctor_report(doctor, FINDING_BAD, "record", "the node signs nothing, because %s", why);
    doctor_next(doctor,
                "copy the newest %s back, from the disk that the node ran on last; then: %-s", path,
                restart.text);
    doctor_report(
        doctor, FINDING_WARN, "record",
        "if that file is lost, never take an older one: the other validators, or T0 keys, "
        "have to approve a new record");
    doctor_next(
        doctor, "%-s",
        remedy_ask(cluster_host_of(doctor->node), "consensus reinstate", doctor->node->name).text);
}

void doctor_record(struct doctor *doctor)
{
    json_t *args = json_pack("{s:b}", "verbose", 1), *status = nullptr;
    const struct question question = {.verb = "status", .args = args, .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    if (doctor->is_running && ask_one(doctor->node, &question, &status, &ignored) == APM_OK &&
        json_flag(status, "observing"))
        tell_way_back(doctor, json_text(status, "observing_because"));
    json_decref(status);
    json_decref(args);
}
