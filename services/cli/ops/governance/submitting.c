#include "services/cli/ops/governance/submitting.h"

#include "common/platform/governance/change.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/governance/approved.h"
#include "services/cli/ops/governance/past_changes.h"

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
static enum apm_err submit_as_client(const struct target *target, const struct decide_terms *terms,
                                     const struct proposal *file, const char *path,
                                     struct command_error *error)
{
    const struct support support = proposal_support(file);
    char count[CHANGE_TEXT_BYTES];

    if (check_chain(target, file, error) != APM_OK)
        return error->err;
    if (support_suffices(&support))
        return approved_submit(target, terms, file, error);
    support_text(file, count);
    (void)command_fail(error, APM_ERR_REJECTED,
                       "%s lacks approvals, and only a node's host can add those that the "
                       "nodes know; so far %s have signed",
                       path, count);
    command_hint(error, "apm2 governance show %s", path);
    return APM_ERR_REJECTED;
}

static enum apm_err submit_here(const struct target *target, const struct decide_terms *terms,
                                const struct proposal *file, struct command_error *error)
{
    struct board *board = nullptr;
    struct proposal *whole = nullptr;
    enum apm_err err = board_read(target, &board, error);

    if (err == APM_OK)
        err = put_together(board, file, &whole, error);
    if (err == APM_OK)
        err = decide_go_on(target, terms, whole, error);
    proposal_destroy(&whole);
    board_destroy(&board);
    return err;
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

enum apm_err submitting_files(const struct target *target, const struct decide_terms *terms,
                              struct word_list paths, struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct proposal *file = nullptr;
    enum apm_err err = proposal_read(paths.list[0], &file, &detail);

    if (err != APM_OK)
        return command_fail(ret_error, err, "%s", detail.text);
    for (uint32_t i = 1; err == APM_OK && i < paths.n; i++)
        err = merge_copy(paths.list[i], file, ret_error);
    /* A validator submits a new root itself, and needs no actor's key for that. */
    if (err == APM_OK)
        err = board_is_here(target) || file->event.type == EVENT_NamespaceRootReplaced
                  ? submit_here(target, terms, file, ret_error)
                  : submit_as_client(target, terms, file, paths.list[0], ret_error);
    proposal_destroy(&file);
    return err;
}

enum apm_err submitting_known(const struct target *target, const struct decide_terms *terms,
                              const char *id, struct command_error *ret_error)
{
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    enum apm_err err = board_read(target, &board, ret_error);
    if (err == APM_OK)
        err = board_find(board, id, &notice, ret_error);
    if (err == APM_OK)
        err = decide_check_void(notice->proposal, ret_error);
    if (err == APM_OK && board_state(board, notice) != PROPOSAL_APPROVED) {
        err = command_fail(ret_error, APM_ERR_REJECTED,
                           "only what is approved and not in force can be submitted");
        command_hint(ret_error, "apm2 governance list");
        if (board_is_over(board, notice->proposal))
            (void)past_changes_explain(target, notice->proposal, ret_error);
    }
    if (err == APM_OK)
        err = decide_go_on(target, terms, notice->proposal, ret_error);
    board_destroy(&board);
    return err;
}
