#include "services/cli/governance/board_client.h"
#include "services/cli/governance/removal.h"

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
    struct board *board = NULL;
    const struct notice *notice = NULL;

    enum apm_err err = board_read(invocation, &board, &error);
    if (err == APM_OK)
        err = board_find(board, invocation->args[0], &notice, &error);
    /* Whatever the others do, this node may change its mind. */
    if (err == APM_OK && (notice->is_shared || strcmp(notice->author, board->asked) != 0))
        removal_hear_again(invocation, notice->proposal);
    if (err == APM_OK && notice->is_shared)
        err = command_fail(&error, APM_ERR_REJECTED,
                           "others have approved it: it stays open until it expires");
    if (err == APM_OK)
        err = withdraw(invocation, notice, &error);
    if (err == APM_OK && !say_is_json(invocation))
        (void)printf("withdrawn. Whoever has a copy can still approve and submit it until it "
                     "expires.\n");
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
