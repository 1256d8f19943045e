/* Does the node save states, and are its old blocks verified? */
#include "services/cli/ops/doctor/doctor.h"

#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/state/state_file.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

constexpr uint64_t DAY_MS = UINT64_C(24) * 3600 * 1000;
/* As in the alert Apm2LedgerUnverified. */
constexpr unsigned UNVERIFIED_DAYS = 10;

static void check_states(struct doctor *doctor, const json_t *saved)
{
    char differing[256], others[256];
    const char *error = json_text(saved, "save_error");

    names_text(json_object_get(saved, "differing"), differing, sizeof(differing));
    names_text(json_object_get(saved, "other_interval"), others, sizeof(others));
    if (error[0] != 0) {
        doctor_report(doctor, FINDING_WARN, "states",
                      "the last state was not saved (%s), so a restart takes longer", error);
        doctor_next(doctor, "df -h %s; ls -l %s", conf_str(doctor->conf, SETTING_data_dir),
                    state_folder(conf_str(doctor->conf, SETTING_data_dir)).text);
    }
    if (others[0] != 0) {
        doctor_report(doctor, FINDING_WARN, "states",
                      "state_interval is another on %s, so states may get no certificate", others);
        doctor_next(doctor, "set the same state_interval on every validator");
    }
    if (differing[0] == 0 && error[0] == 0 && others[0] == 0 && json_u64(saved, "saved_height") > 0)
        doctor_report(doctor, FINDING_OK, "states", "saved at height %llu",
                      (unsigned long long)json_u64(saved, "saved_height"));
}

static void check_verified(struct doctor *doctor, const json_t *verified)
{
    uint64_t whole_ms = json_u64(verified, "whole_ms"), now_ms = clock_wall_ms();
    uint64_t then_ms = whole_ms != 0 ? whole_ms : json_u64(verified, "since_ms");
    unsigned long long days = now_ms > then_ms ? (now_ms - then_ms) / DAY_MS : 0;

    if (json_u64(verified, "damaged_ms") != 0) {
        doctor_report(doctor, FINDING_WARN, "ledger",
                      "the last verify-chain found damage at height %llu",
                      (unsigned long long)json_u64(verified, "height"));
        doctor_next(doctor, "apm2 ledger repair && apm2 ledger verify-chain");
    } else if (days >= UNVERIFIED_DAYS) {
        doctor_report(doctor, FINDING_WARN, "ledger",
                      "its old blocks have not been verified for %llu days: does the timer run?",
                      days);
        doctor_next(doctor, "apm2 ledger verify-chain");
    } else if (whole_ms != 0) {
        char age[32];
        age_text(now_ms > whole_ms ? now_ms - whole_ms : 1, age);
        doctor_report(doctor, FINDING_OK, "ledger", "verified %s", age);
    }
}

void doctor_states(struct doctor *doctor)
{
    const struct question question = {.verb = "status", .timeout_ms = DOCTOR_WAIT_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;

    if (!doctor->is_running || ask_one(doctor->node, &question, &status, &ignored) != APM_OK)
        return; /* doctor_versions names services that do not answer */
    check_states(doctor, json_object_get(status, "saved_states"));
    check_verified(doctor, json_object_get(status, "verified"));
    json_decref(status);
}
