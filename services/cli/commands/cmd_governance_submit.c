#include <stdlib.h>
#include <unistd.h>

#include "common/platform/governance/change.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/governance/acts_submit.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/governance/recovery_report.h"
#include "services/cli/ops/governance/survivors.h"
#include "services/cli/ops/submit/submit_event.h"
#include "services/cli/submit/event_command.h"

/* Or the beginning of one; anything else is a file's name, if a mistyped one. */
static bool is_id(const char *text)
{
    return text[0] != 0 && text[strspn(text, "0123456789abcdef")] == 0;
}

/* The file's approvals together with those that the nodes know. */
static enum apm_err put_together(const struct board *board, const struct proposal *file,
                                 struct proposal **ret_whole, struct command_error *error)
{
    struct error_detail detail = {""};

    if (!hash_eq(&file->chain, &board->chain))
        return command_fail(error, APM_ERR_BAD_INPUT, PROPOSAL_OF_OTHER_CLUSTER);
    enum apm_err err = proposal_check_time(file, electors_now_ms(&board->electors), &detail);
    if (err == APM_OK)
        err = proposal_again(file, &board->electors, ret_whole, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    board_judge(board, *ret_whole);
    proposal_merge(*ret_whole, file);
    for (uint32_t i = 0; i < board->n; i++)
        if (hash_eq(&board->list[i].proposal->content, &file->content))
            proposal_merge(*ret_whole, board->list[i].proposal);
    return APM_OK;
}

static enum apm_err check_chain(const struct target *target, const struct proposal *file,
                                struct command_error *error)
{
    struct known_members *known = nullptr;
    struct cluster cluster;
    enum apm_err err = cluster_open(target, &cluster, error);

    if (err == APM_OK)
        err = known_members_read(&cluster, &known, error);
    if (err == APM_OK && !hash_eq(&file->chain, &known->genesis->chain))
        err = command_fail(error, APM_ERR_BAD_INPUT, PROPOSAL_OF_OTHER_CLUSTER);
    known_members_destroy(&known);
    return err;
}

/* A client cannot see the nodes' proposals, so the file must have all approvals. The node that gets
 * the change guards the quorum. */
static int submit_as_client(const struct invocation *invocation, const struct proposal *file)
{
    const struct support support = proposal_support(file);
    struct command_error error = {0};

    if (check_chain(&invocation->target, file, &error) != APM_OK)
        return say_error(invocation, &error);
    if (!support_suffices(&support)) {
        char count[CHANGE_TEXT_BYTES];
        support_text(file, count);
        (void)command_fail(&error, APM_ERR_REJECTED,
                           "%s lacks approvals, and only a node's host can add those that the "
                           "nodes know; so far %s have signed",
                           invocation->args[0], count);
        command_hint(&error, "apm2 governance show %s", invocation->args[0]);
        return say_error(invocation, &error);
    }
    if (acts_submit_takes(file))
        return acts_submit(invocation, file);
    return submit_one_event(invocation, event_info(file->event.type)->name, proposal_payload(file));
}

static enum apm_err merge_copy(const char *path, struct proposal *first,
                               struct command_error *error)
{
    struct error_detail detail = {""};
    struct proposal *copy = nullptr;
    enum apm_err err = proposal_read(path, &copy, &detail);

    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    if (hash_eq(&copy->content, &first->content))
        proposal_merge(first, copy);
    else
        err = command_fail(
            error, APM_ERR_BAD_INPUT,
            "%s: this is another proposal than the first file's; all must sign copies of one file",
            path);
    proposal_destroy(&copy);
    return err;
}

static int submit_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct board *board = nullptr;
    struct proposal *file = nullptr, *whole = nullptr;

    enum apm_err err = proposal_read(path, &file, &detail);
    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    for (uint32_t i = 1; err == APM_OK && i < invocation->n_args; i++)
        err = merge_copy(invocation->args[i], file, &error);
    /* A validator submits a new root itself, and needs no actor's key for that. */
    if (err == APM_OK && !board_is_here(&invocation->target) &&
        file->event.type != EVENT_NamespaceRootReplaced) {
        int code = submit_as_client(invocation, file);
        proposal_destroy(&file);
        return code;
    }
    if (err == APM_OK)
        err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = put_together(board, file, &whole, &error);
    int code = err == APM_OK ? decide_go_on(invocation, whole) : say_error(invocation, &error);
    proposal_destroy(&whole);
    proposal_destroy(&file);
    board_destroy(&board);
    return code;
}

/* Whoever brought the last approval could not submit it. */
static int submit_known(const struct invocation *invocation, const char *id)
{
    struct command_error error = {0};
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    enum apm_err err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = board_find(board, id, &notice, &error);
    if (err == APM_OK)
        err = decide_check_void(notice->proposal, &error);
    if (err == APM_OK && board_state(board, notice) != PROPOSAL_APPROVED) {
        err = command_fail(&error, APM_ERR_REJECTED,
                           "only what is approved and not in force can be submitted");
        command_hint(&error, "apm2 governance list");
    }
    int code =
        err == APM_OK ? decide_go_on(invocation, notice->proposal) : say_error(invocation, &error);
    board_destroy(&board);
    return code;
}

static int submit_recovery(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    if (recovery_plan_read(path, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    const enum apm_err err = survivors_recover(&invocation->target, plan, &error);
    if (err == APM_OK)
        recovery_report_done(invocation, plan);
    free(plan);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

int cmd_governance_submit(const struct invocation *invocation)
{
    const char *what = invocation->args[0];
    const bool is_known = access(what, F_OK) != 0 && is_id(what);

    if (invocation->n_args > 1 && (is_known || recovery_is_file(what)))
        return say_usage(invocation, "%s: unexpected; only the files of a proposal can be merged",
                         invocation->args[1]);
    if (recovery_is_file(what))
        return submit_recovery(invocation, what);
    return is_known ? submit_known(invocation, what) : submit_file(invocation, what);
}
