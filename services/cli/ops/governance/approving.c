#include "services/cli/ops/governance/approving.h"

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/quantity.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/replacement.h"
#include "services/cli/ops/keys/key_file.h"

/* ---- on the board ---- */

enum apm_err approving_find(const struct board *board, const char *id,
                            const struct notice **ret_notice, struct command_error *ret_error)
{
    const struct notice *notice = nullptr;

    if (board_find(board, id, &notice, ret_error) != APM_OK ||
        decide_check_void(notice->proposal, ret_error) != APM_OK)
        return ret_error->err;
    if (notice->is_withdrawn)
        return command_fail(ret_error, APM_ERR_REJECTED, "%s has withdrawn this proposal",
                            notice->author);
    *ret_notice = notice;
    return APM_OK;
}

/* The node's signer holds the key; it signs this one statement and nothing else. */
static enum apm_err sign_here(const struct target *target, struct proposal *proposal,
                              struct command_error *error)
{
    struct error_detail detail = {""};
    struct approval approval;
    json_t *answer = nullptr;

    enum apm_err err = proposal_check_time(proposal, electors_now_ms(&proposal->electors), &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    json_t *args = json_pack("{s:s, s:I}", "content", hash_to_text(&proposal->content).text,
                             "rules", (json_int_t)proposal_rules(proposal));
    err = ask(target, "approve", args, &answer, error);
    json_decref(args);
    if (err != APM_OK)
        return err;
    bool is_whole =
        json_field_hex(answer, "key", sizeof(approval.key), approval.key.b) &&
        json_field_hex(answer, "signature", sizeof(approval.signature), approval.signature.b);
    json_decref(answer);
    if (!is_whole)
        return command_fail(error, APM_ERR_FAILED, "the node sent an unreadable approval");
    err = replacement_check_signer(target, proposal, &approval.key, error);
    if (err != APM_OK)
        return err;
    err = proposal_add(proposal, &approval, &detail);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

enum apm_err approving_add(const struct target *target, const struct decide_terms *terms,
                           struct proposal *proposal, struct command_error *ret_error)
{
    const struct support support = proposal_support(proposal);
    const bool is_by_t0 = terms->t0_keys.n > 0;

    if (!is_by_t0 && support.validators_needed == 0 && !support_suffices(&support))
        tell_note("note: a validator's approval has no effect on this change; T0 keys "
                  "approve it, with --approve-with PEM");
    const enum apm_err err = is_by_t0 ? decide_sign(proposal, terms->t0_keys, ret_error)
                                      : sign_here(target, proposal, ret_error);
    return err == APM_OK ? decide_go_on(target, terms, proposal, ret_error) : err;
}

/* ---- in a file ---- */

/* A file may say that its cluster's block time is ahead of the clocks. Nobody can check that here,
 * so the signer has to agree to an approval that lasts longer than any other. */
static enum apm_err choose_time(const struct proposal *proposal, uint64_t *ret_now_ms,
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
    return tell_and_confirm(what, error);
}

static enum apm_err sign(const char *file, struct proposal *proposal, struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;
    uint64_t now_ms;
    enum apm_err err = choose_time(proposal, &now_ms, error);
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
        tell_warning("%s has signed this before: nothing changes", file);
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

enum apm_err approving_sign_file(struct proposal *proposal, const char *path, const char *key_file,
                                 struct command_error *ret_error)
{
    const enum apm_err err = sign(key_file, proposal, ret_error);

    return err == APM_OK ? replace(path, proposal, ret_error) : err;
}
