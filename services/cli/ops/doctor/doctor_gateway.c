/* Whether this host's gateway can approve alone, whom its callers' rules admit, and what its
 * voters read. */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/gateway/caller_standing.h"
#include "services/cli/ops/gateway/caller_votes.h"
#include "services/cli/ops/governance/wide_voter.h"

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

/* Only the issuer knows whether its tokens meet what a rule implies, so this is no warning. */
static void report_implied(struct doctor *doctor, const struct caller_file *file)
{
    if (rule_may_be_for_people(&file->oidc) && !oidc_rule_names_application(&file->oidc))
        doctor_report(doctor, FINDING_OK, "gateway",
                      "the caller %s refuses people's tokens that were issued to another "
                      "application than %s",
                      file->name, file->oidc.audience);
    if (oidc_rule_needs_verified_address(&file->oidc))
        doctor_report(doctor, FINDING_OK, "gateway",
                      "the caller %s refuses tokens that do not mark the email address as verified",
                      file->name);
}

static void report_risks(struct doctor *doctor, const struct caller_file *file, bool is_voter)
{
    struct rule_risk risk;
    const bool is_refused = rule_admits_strangers(&file->oidc, file->is_voter, &risk);

    if (is_refused || rule_admits_strangers(&file->oidc, is_voter, &risk) ||
        rule_has_slip(&file->oidc, &risk)) {
        doctor_report(doctor, FINDING_WARN, "gateway", "the caller %s %s%s", file->name, risk.what,
                      is_refused ? ", so the gateway refuses it" : "");
        doctor_next(doctor, "%-s, with `apm2 gateway rotate %s`", risk.cure, file->name);
    }
    if (!is_refused)
        report_implied(doctor, file);
}

/* The gateway confines such a voter, but a copy of its key would read everything. */
static void examine_reads(struct doctor *doctor, const struct caller_folder *folder,
                          const struct caller_file *file)
{
    const struct caller_grant *own = &file->grants.list[0];

    if (!file->is_voter || own->prefix[0] != 0 || strcmp(own->rights, RIGHT_TO_READ) != 0)
        return;
    json_t *row = caller_standing_row(folder, file, 0, &(struct command_error){0});
    if (strcmp(json_text(row, "state"), "live") == 0 &&
        strstr(json_text(row, "resource_prefix"), CALLER_VOTER_PREFIX) == nullptr) {
        doctor_report(doctor, FINDING_WARN, "gateway",
                      "the key of the voter %s may read more than its policies", file->name);
        doctor_next(doctor, "%-s", wide_voter_narrowing(row, file->space).text);
    }
    json_decref(row);
}

static void examine_callers(struct doctor *doctor, const struct caller_folder *folder)
{
    DIR *dir = opendir(folder->dir);
    char name[CALLER_NAME_MAX + 1];
    json_t *approvers = nullptr;

    while (dir != nullptr && caller_next_name(dir, CALLER_IN_FORCE, name)) {
        struct command_error ignored = {0};
        struct caller_file file;
        if (caller_folder_read(folder, name, CALLER_IN_FORCE, &file, &ignored) != APM_OK)
            continue;
        if (doctor->is_running)
            examine_reads(doctor, folder, &file);
        if (file.oidc.issuer[0] == 0)
            continue;
        if (approvers == nullptr && doctor->is_running)
            approvers = caller_votes_approvers(folder);
        report_risks(doctor, &file, json_flag(approvers, name));
    }
    if (dir != nullptr)
        (void)closedir(dir);
    json_decref(approvers);
}

void doctor_gateway(struct doctor *doctor, const struct target *target)
{
    struct caller_folder folder;

    if (caller_folder_find(target, nullptr, &folder, &(struct command_error){0}) != APM_OK)
        return;
    if (doctor->is_running)
        examine_votes(doctor, &folder);
    examine_callers(doctor, &folder);
}
