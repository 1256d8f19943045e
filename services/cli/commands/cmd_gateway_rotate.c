#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/pure/event/rights.h"
#include "services/cli/gateway/caller_folder.h"
#include "services/cli/gateway/caller_rivals.h"
#include "services/cli/gateway/caller_votes.h"
#include "services/cli/gateway/credential.h"
#include "services/cli/line/parse_value.h"
#include "common/platform/os/clock.h"

/* Another issuer may lack that claim, or let its users edit it. */
static void keep_subject_claim(const struct invocation *invocation, struct caller_file *file)
{
    const struct oidc_rule *old = &file->previous_oidc;

    if (has_option(invocation, OPTION_subject_claim) || old->subject_claim[0] == 0)
        return;
    if (strcmp(old->issuer, file->oidc.issuer) == 0) {
        memcpy(file->oidc.subject_claim, old->subject_claim, sizeof(old->subject_claim));
        file->credential = oidc_rule_hash(&file->oidc);
    } else if (!say_is_json(invocation)) {
        (void)fprintf(stderr,
                      "apm2: note: the new issuer's tokens are named by sub; to keep the earlier "
                      "claim, repeat this with --subject-claim %s\n",
                      old->subject_claim);
    }
}

/* The file of a voter that an earlier version added looks like that of a reader. */
static bool is_listed_voter(const struct caller_folder *folder, const struct caller_file *file)
{
    if (file->oidc.issuer[0] == 0 || strcmp(file->grants.list[0].rights, RIGHT_TO_READ) != 0)
        return false;
    json_t *approvers = caller_votes_approvers(folder);
    const bool is_listed = json_flag(approvers, file->name);
    json_decref(approvers);
    return is_listed;
}

/* A token is a weaker credential, and the programs that have the old one would be locked out. */
static enum apm_err check_kind(const struct invocation *invocation, const struct caller_file *file,
                               struct command_error *error)
{
    if (has_option(invocation, OPTION_issuer))
        return APM_OK;
    if (file->oidc.issuer[0] != 0)
        return command_fail(error, APM_ERR_USAGE,
                            "this caller takes OIDC tokens: give its new --issuer, --audience and "
                            "--claim");
    if (!file->has_certificate || has_option(invocation, OPTION_certificate) ||
        has_option(invocation, OPTION_authority))
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE, "this caller takes certificates: give its new --%s",
                       file->authorities.n > 0 ? "authority" : "certificate");
    command_hint(error, "for a token, add another caller with the same --prefix");
    return error->err;
}

static enum apm_err check_overlap(const struct caller_file *file, uint64_t overlap_ms,
                                  struct command_error *error)
{
    struct rule_risk risk;

    if (overlap_ms > EVENT_TTL_MAX_MS)
        return command_fail(error, APM_ERR_USAGE, "--overlap: at most a year");
    if (overlap_ms > 0 && rule_admits_strangers(&file->oidc, file->is_voter, &risk))
        return command_fail(error, APM_ERR_USAGE, "leave out --overlap, because the old rule %s",
                            risk.what);
    return APM_OK;
}

int cmd_gateway_rotate(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct caller_folder folder;
    struct caller_file file;
    char token[CALLER_TOKEN_BYTES];
    uint64_t overlap_ms = 0;

    if (parse_ms(invocation, OPTION_overlap, &overlap_ms, &error) != APM_OK ||
        caller_folder_find(invocation, &folder, &error) != APM_OK ||
        caller_folder_read(&folder, invocation->args[0], CALLER_IN_FORCE, &file, &error) !=
            APM_OK ||
        check_kind(invocation, &file, &error) != APM_OK ||
        check_overlap(&file, overlap_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    const bool had_issuer = file.oidc.issuer[0] != 0;
    const char *old_kind = file.authorities.n > 0 ? "authority"
                           : file.has_certificate ? "certificate"
                           : had_issuer           ? "issuer with its claims"
                                                  : "token";
    if (file.previous_until_ms > clock_wall_ms() && !say_is_json(invocation))
        (void)fprintf(stderr, "apm2: note: this ends the overlap of the last rotation\n");
    file.previous = (struct caller_credential){file.has_certificate, file.credential};
    file.previous_authorities = file.authorities;
    file.previous_oidc = file.oidc;
    if (!had_issuer && has_option(invocation, OPTION_issuer))
        file.added_ms = caller_rivals_next_ms(&folder);
    file.previous_until_ms = overlap_ms > 0 ? clock_wall_ms() + overlap_ms : 0;
    if (credential_new(invocation, &file, token, &error) != APM_OK ||
        credential_check_rule(&file, file.is_voter || is_listed_voter(&folder, &file), &error) !=
            APM_OK)
        return say_error(invocation, &error);
    keep_subject_claim(invocation, &file);
    if (caller_folder_replace(&folder, &file, &error) != APM_OK)
        return say_error(invocation, &error);
    credential_report(invocation, &file, token);
    if (file.oidc.issuer[0] != 0)
        caller_rivals_note(&folder, file.name);
    if (overlap_ms > 0 && !say_is_json(invocation))
        (void)fprintf(stderr, "apm2: note: the old %s works for another %s\n", old_kind,
                      invocation->option[OPTION_overlap]);
    return 0;
}
