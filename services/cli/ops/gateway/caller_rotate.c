#include "services/cli/ops/gateway/caller_rotate.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/gateway/caller_rivals.h"
#include "services/cli/ops/gateway/caller_votes.h"

/* Another issuer may lack that claim, or let its users edit it. */
static void keep_subject_claim(const struct credential_request *request, struct caller_file *file)
{
    const struct oidc_rule *old = &file->previous_oidc;

    if (request->oidc.subject_claim != nullptr || old->subject_claim[0] == 0)
        return;
    if (strcmp(old->issuer, file->oidc.issuer) == 0) {
        memcpy(file->oidc.subject_claim, old->subject_claim, sizeof(old->subject_claim));
        file->credential = oidc_rule_hash(&file->oidc);
    } else {
        tell_note("%s",
                  advice("note: the new issuer's tokens are named by sub; to keep the earlier "
                         "claim, repeat this with --subject-claim %s",
                         old->subject_claim)
                      .text);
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
static enum apm_err check_kind(const struct credential_request *request,
                               const struct caller_file *file, struct command_error *error)
{
    if (request->oidc.issuer != nullptr)
        return APM_OK;
    if (file->oidc.issuer[0] != 0)
        return command_fail(error, APM_ERR_USAGE,
                            "this caller takes OIDC tokens: give its new --issuer, --audience and "
                            "--claim");
    if (!file->has_certificate || request->certificate != nullptr ||
        request->authority.path != nullptr)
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

enum apm_err caller_rotate(const struct caller_folder *folder, struct caller_rotation rotation,
                           struct caller_file *file, char ret_token[CALLER_TOKEN_BYTES],
                           struct command_error *ret_error)
{
    const struct credential_request *request = rotation.credential;
    const uint64_t overlap_ms = rotation.overlap_ms;

    if (check_kind(request, file, ret_error) != APM_OK ||
        check_overlap(file, overlap_ms, ret_error) != APM_OK)
        return ret_error->err;
    if (file->previous_until_ms > clock_wall_ms())
        tell_note("note: this ends the overlap of the last rotation");
    file->previous = (struct caller_credential){file->has_certificate, file->credential};
    file->previous_authorities = file->authorities;
    file->previous_oidc = file->oidc;
    if (file->oidc.issuer[0] == 0 && request->oidc.issuer != nullptr)
        file->added_ms = caller_rivals_next_ms(folder);
    file->previous_until_ms = overlap_ms > 0 ? clock_wall_ms() + overlap_ms : 0;
    if (credential_new(request, file, ret_token, ret_error) != APM_OK ||
        credential_check_rule(file, file->is_voter || is_listed_voter(folder, file), ret_error) !=
            APM_OK)
        return ret_error->err;
    keep_subject_claim(request, file);
    if (caller_folder_replace(folder, file, ret_error) != APM_OK)
        return ret_error->err;
    if (file->oidc.issuer[0] != 0)
        caller_rivals_note(folder, file->name);
    return APM_OK;
}
