#include <stdlib.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/quantity.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/governance/recovery_report.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/keys/key_file.h"

/* A file may say that its cluster's block time is ahead of the clocks. Nobody can check that here,
 * so the signer has to agree to an approval that lasts longer than any other. */
static enum apm_err choose_time(const struct invocation *invocation,
                                const struct proposal *proposal, uint64_t *ret_now_ms,
                                struct command_error *error)
{
    uint64_t now_ms = clock_wall_ms(), block_ms = proposal->electors.block_time_ms;
    char what[200];

    *ret_now_ms = block_ms > now_ms ? block_ms : now_ms;
    if (block_ms <= now_ms || proposal->expires_at_ms <= now_ms + APPROVAL_LIFE_MAX_MS)
        return APM_OK;
    (void)snprintf(what, sizeof(what),
                   "the file says that the cluster's block time is %s ahead of this clock, so this "
                   "approval can be used for the next %s",
                   duration_roughly(block_ms - now_ms).text,
                   duration_roughly(proposal->expires_at_ms - now_ms).text);
    return confirm(invocation, what, error);
}

static enum apm_err sign(const struct invocation *invocation, struct proposal *proposal,
                         struct command_error *error)
{
    const char *file = invocation->target.key;
    struct error_detail detail = {""};
    struct sign_pair pair;
    uint64_t now_ms;
    enum apm_err err = choose_time(invocation, proposal, &now_ms, error);
    if (err != APM_OK)
        return err;
    err = key_file_read(file, &pair, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    bool is_known = proposal_is_signed_by(proposal, &pair.public_key);
    err = proposal_sign(proposal, &pair, now_ms, &detail);
    sign_pair_wipe(&pair);
    if (err != APM_OK) {
        (void)command_fail(error, err, "%s: %s", file, detail.text);
        if (err != APM_ERR_KEY_FILE)
            command_hint(error, "`apm2 governance show FILE` says what it is about");
        return err;
    }
    if (is_known)
        (void)fprintf(stderr, "%s has signed this before: nothing changes\n", file);
    return APM_OK;
}

static enum apm_err replace(const char *path, const struct proposal *proposal,
                            struct command_error *error)
{
    struct error_detail detail = {""};
    json_t *json = proposal_to_json(proposal);
    enum apm_err err = json_replace_file(path, json, 0644, &detail);

    json_decref(json);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

static int sign_recovery(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    if (recovery_sign_file(path, invocation->target.key, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    recovery_report(invocation, plan, path);
    free(plan);
    return 0;
}

int cmd_governance_sign(const struct invocation *invocation)
{
    const char *path = invocation->args[0];
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;

    if (recovery_is_file(path))
        return sign_recovery(invocation, path);
    enum apm_err err = proposal_read(path, &proposal, &detail);
    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    if (err == APM_OK)
        err = proposal_review(invocation, proposal, &error);
    if (err == APM_OK)
        err = sign(invocation, proposal, &error);
    if (err == APM_OK)
        err = replace(path, proposal, &error);
    if (err == APM_OK)
        proposal_report(invocation, proposal, path);
    proposal_destroy(&proposal);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
