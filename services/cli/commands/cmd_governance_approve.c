#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/governance/closing.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/ops/governance/replacement.h"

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

static void note_if_t0_decides(const struct invocation *invocation, const struct proposal *proposal)
{
    const struct support support = proposal_support(proposal);

    if (support.validators_needed > 0 || support_suffices(&support) || say_is_json(invocation))
        return;
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  "apm2: note: a validator's approval has no effect on this change; T0 keys "
                  "approve it, with --approve-with PEM\n");
}

int cmd_governance_approve(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    enum apm_err err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = board_find(board, invocation->args[0], &notice, &error);
    if (err == APM_OK)
        err = decide_check_void(notice->proposal, &error);
    if (err == APM_OK && notice->is_withdrawn)
        err = command_fail(&error, APM_ERR_REJECTED, "%s has withdrawn this proposal",
                           notice->author);
    if (err == APM_OK && !say_is_json(invocation))
        proposal_report_author(notice);
    if (err == APM_OK)
        err = closing_review(invocation, notice->proposal, &error);
    const bool is_by_t0 = has_option(invocation, OPTION_approve_with) || invocation->n_args > 1;
    if (err == APM_OK && is_by_t0)
        err = proposal_review(invocation, notice->proposal, &error);
    if (err == APM_OK && !is_by_t0)
        note_if_t0_decides(invocation, notice->proposal);
    if (err == APM_OK)
        err = is_by_t0 ? decide_approve_with(invocation, 1, notice->proposal, &error)
                       : sign_here(&invocation->target, notice->proposal, &error);
    int code =
        err == APM_OK ? decide_go_on(invocation, notice->proposal) : say_error(invocation, &error);
    board_destroy(&board);
    return code;
}
