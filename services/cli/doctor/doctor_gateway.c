/* Whether this host's gateway can approve alone, and whom its callers' rules admit. */
#include "services/cli/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "services/cli/gateway/caller_votes.h"
#include "services/cli/gateway/credential.h"

static void examine_votes(struct doctor *doctor, const struct caller_folder *folder)
{
    json_t *sentences = caller_votes_survey(folder);

    for (size_t i = 0; i < json_array_size(sentences); i++) {
        doctor_report(doctor, FINDING_WARN, "gateway", "%s",
                      json_string_value(json_array_get(sentences, i)));
        doctor_next(doctor, CALLER_VOTES_ADVICE);
    }
    json_decref(sentences);
}

static void report_risks(struct doctor *doctor, const struct caller_file *file, bool is_voter)
{
    json_t *risks = credential_risks(file, is_voter);

    for (size_t i = 0; i < json_array_size(risks); i++) {
        const json_t *risk = json_array_get(risks, i);
        doctor_report(doctor, FINDING_WARN, "gateway", "the caller %s %s", file->name,
                      json_text(risk, "risk"));
        doctor_next(doctor, "%s, with `apm2 gateway rotate %s`", json_text(risk, "cure"),
                    file->name);
    }
    json_decref(risks);
}

static void examine_rules(struct doctor *doctor, const struct caller_folder *folder)
{
    DIR *dir = opendir(folder->dir);
    char name[CALLER_NAME_MAX + 1];
    json_t *approvers = nullptr;

    while (dir != nullptr && caller_next_name(dir, CALLER_IN_FORCE, name)) {
        struct command_error ignored = {0};
        struct caller_file file;
        if (caller_folder_read(folder, name, CALLER_IN_FORCE, &file, &ignored) != APM_OK ||
            file.oidc.issuer[0] == 0)
            continue;
        if (approvers == nullptr && doctor->is_running)
            approvers = caller_votes_approvers(folder);
        report_risks(doctor, &file, json_flag(approvers, name));
    }
    if (dir != nullptr)
        (void)closedir(dir);
    json_decref(approvers);
}

void doctor_gateway(struct doctor *doctor, const struct invocation *invocation)
{
    struct caller_folder folder;

    if (caller_folder_find(invocation, &folder, &(struct command_error){0}) != APM_OK)
        return;
    if (doctor->is_running)
        examine_votes(doctor, &folder);
    examine_rules(doctor, &folder);
}
