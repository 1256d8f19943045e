#include <unistd.h>

#include "common/pure/base/hash.h"
#include "services/cli/governance/board_client.h"
#include "services/cli/governance/removal.h"
#include "services/cli/governance/voiding.h"

#define VOID_HINT "T0 can void it: repeat this with --approve-with PEM..., or with --output FILE"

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

/* Only the node that proposed it can withdraw it. */
static enum apm_err withdraw(const struct invocation *given, const struct notice *notice,
                             struct command_error *error)
{
    struct invocation invocation = *given;

    invocation.option[OPTION_node] = notice->author;
    removal_hear_again(&invocation, notice->proposal);
    return board_withdraw(&invocation, notice->proposal, error);
}

int cmd_governance_withdraw(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    if (has_option(invocation, OPTION_approve_with) || has_option(invocation, OPTION_output))
        return voiding_propose(invocation);
    if (invocation->n_args > 1)
        return say_usage(invocation, "%s: unexpected; T0 keys follow --approve-with",
                         invocation->args[1]);
    if (has_option(invocation, OPTION_ttl) || has_option(invocation, OPTION_wait))
        return say_usage(invocation,
                         "--ttl and --wait are for a void, which needs --approve-with or --output");
    enum apm_err err = board_read(invocation, &board, &error);
    if (err == APM_OK)
        err = find(board, invocation->args[0], &notice, &error);
    /* Whatever the others do, this node may change its mind. */
    if (err == APM_OK && (notice->is_shared || strcmp(notice->author, board->asked) != 0))
        removal_hear_again(invocation, notice->proposal);
    if (err == APM_OK && notice->is_shared) {
        err = command_fail(&error, APM_ERR_REJECTED,
                           "others have approved it: it stays open until it expires");
        command_hint(&error, VOID_HINT);
    }
    if (err == APM_OK)
        err = withdraw(invocation, notice, &error);
    if (err == APM_OK && !say_is_json(invocation))
        (void)printf("withdrawn. Whoever has a copy can still approve and submit it until it "
                     "expires.\n" VOID_HINT "\n");
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
