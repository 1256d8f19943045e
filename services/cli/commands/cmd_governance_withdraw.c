#include <unistd.h>

#include "common/pure/base/hash.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/removal.h"
#include "services/cli/governance/voiding.h"
#include "services/cli/line/say.h"

#define VOID_HINT "T0 can void it: use --approve-with PEM... or --output FILE, in place of --unlist"

static enum apm_err find(const struct board *board, const char *what,
                         const struct notice **ret_notice, struct command_error *error)
{
    struct error_detail detail = {""};
    struct proposal *file = nullptr;

    if (access(what, F_OK) != 0)
        return board_find(board, what, ret_notice, error);
    enum apm_err err = proposal_read(what, &file, &detail);
    if (err != APM_OK) {
        (void)command_fail(error, err, "%s", detail.text);
        return err;
    }
    err = board_find(board, hash_to_text(&file->content).text, ret_notice, error);
    if (err != APM_OK)
        command_hint(error, VOID_HINT);
    proposal_destroy(&file);
    return err;
}

/* Only the node that proposed it can take it off the list. */
static enum apm_err unlist(const struct target *given, const struct notice *notice,
                           struct command_error *error)
{
    struct target target = *given;

    target.node = notice->author;
    removal_hear_again(&target, notice->proposal);
    return board_withdraw(&target, notice->proposal, error);
}

static int refuse_without_t0(const struct invocation *invocation)
{
    struct command_error error = {0};

    (void)command_fail(&error, APM_ERR_USAGE,
                       "only T0 can withdraw a proposal so that no signed copy takes effect");
    command_hint(&error, "add --approve-with PEM..., or --output FILE for offline keys; --unlist "
                         "only takes it off the nodes' list");
    return say_error(invocation, &error);
}

int cmd_governance_withdraw(const struct invocation *invocation)
{
    const bool has_t0 =
        has_option(invocation, OPTION_approve_with) || has_option(invocation, OPTION_output);
    struct command_error error = {0};
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    if (!has_option(invocation, OPTION_unlist))
        return has_t0 ? voiding_propose(invocation) : refuse_without_t0(invocation);
    if (has_t0 || has_option(invocation, OPTION_ttl) || has_option(invocation, OPTION_wait))
        return say_usage(invocation,
                         "--approve-with, --output, --ttl and --wait are for a void, not --unlist");
    if (invocation->n_args > 1)
        return say_usage(invocation, "%s: unexpected; --unlist takes one proposal",
                         invocation->args[1]);
    enum apm_err err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = find(board, invocation->args[0], &notice, &error);
    /* Whatever the others do, this node may change its mind. */
    if (err == APM_OK && (notice->is_shared || strcmp(notice->author, board->asked) != 0))
        removal_hear_again(&invocation->target, notice->proposal);
    if (err == APM_OK && notice->is_shared) {
        err = command_fail(&error, APM_ERR_REJECTED,
                           "others have approved it: it stays open until it expires");
        command_hint(&error, VOID_HINT);
    }
    if (err == APM_OK)
        err = unlist(&invocation->target, notice, &error);
    if (err == APM_OK && !say_is_json(invocation))
        (void)printf("taken off the list; a signed copy can take effect until it expires\n");
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
