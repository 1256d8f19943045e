#include <unistd.h>

#include "services/cli/governance/decide.h"
#include "services/cli/governance/survivors.h"
#include "services/cli/submit/submit_session.h"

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
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "the proposal is for another cluster: choose it with --cluster");
    enum apm_err err = proposal_check_time(file, electors_now_ms(&board->electors), &detail);
    if (err == APM_OK)
        err = proposal_again(file, &board->electors, ret_whole, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    proposal_merge(*ret_whole, file);
    for (uint32_t i = 0; i < board->n; i++)
        if (hash_eq(&board->list[i].proposal->content, &file->content))
            proposal_merge(*ret_whole, board->list[i].proposal);
    return APM_OK;
}

/* A client cannot see the nodes' proposals, so the file must have all approvals. The node that gets
 * the change guards the quorum. */
static int submit_as_client(const struct invocation *invocation, const struct proposal *file)
{
    const struct support support = proposal_support(file);
    struct command_error error = {0};

    if (!support_suffices(&support)) {
        (void)command_fail(
            &error, APM_ERR_REJECTED,
            "%s lacks approvals, and only a node's host can add those that the nodes know",
            invocation->args[0]);
        command_hint(&error, "apm2 governance show %s", invocation->args[0]);
        return say_error(invocation, &error);
    }
    return submit_one_event(invocation, event_info(file->event.type)->name, proposal_payload(file));
}

static bool is_client(const struct invocation *invocation)
{
    struct command_error ignored = {0};
    struct cluster cluster;

    return cluster_open(invocation, &cluster, &ignored) == APM_OK &&
           cluster.nodes[0].run_dir[0] == 0;
}

static int submit_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct board *board = NULL;
    struct proposal *file = NULL, *whole = NULL;

    enum apm_err err = proposal_read(path, &file, &detail);
    if (err != APM_OK)
        (void)command_fail(&error, err, "%s", detail.text);
    /* A validator submits a new root itself, and needs no actor's key for that. */
    if (err == APM_OK && is_client(invocation) && file->event.type != EVENT_NamespaceRootReplaced) {
        int code = submit_as_client(invocation, file);
        proposal_destroy(&file);
        return code;
    }
    if (err == APM_OK)
        err = board_read(invocation, &board, &error);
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
    struct board *board = NULL;
    const struct notice *notice = NULL;

    enum apm_err err = board_read(invocation, &board, &error);
    if (err == APM_OK)
        err = board_find(board, id, &notice, &error);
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

int cmd_governance_submit(const struct invocation *invocation)
{
    const char *what = invocation->args[0];

    if (recovery_is_file(what))
        return survivors_submit_file(invocation, what);
    return access(what, F_OK) != 0 && is_id(what) ? submit_known(invocation, what)
                                                  : submit_file(invocation, what);
}
