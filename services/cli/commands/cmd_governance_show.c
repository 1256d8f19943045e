#include <unistd.h>

#include "services/cli/governance/board_client.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/governance/recovery.h"

/* A file is shown without asking anybody: it may be on a machine without a network. */
static int show_file(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct proposal *proposal = NULL;

    if (recovery_is_file(invocation->args[0]))
        return recovery_show_file(invocation, invocation->args[0]);
    enum apm_err err = proposal_read(invocation->args[0], &proposal, &detail);
    if (err != APM_OK) {
        (void)command_fail(&error, err, "%s", detail.text);
        return say_error(invocation, &error);
    }
    proposal_report(invocation, proposal, invocation->args[0]);
    proposal_destroy(&proposal);
    return 0;
}

int cmd_governance_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct board *board = NULL;
    const struct notice *notice = NULL;
    const char *output = invocation->option[OPTION_output];

    if (output == NULL && access(invocation->args[0], F_OK) == 0)
        return show_file(invocation);
    enum apm_err err = board_read(invocation, &board, &error);
    if (err == APM_OK)
        err = board_find(board, invocation->args[0], &notice, &error);
    if (err == APM_OK && output != NULL)
        err = proposal_save(notice->proposal, output, &error);
    if (err == APM_OK)
        proposal_report_notice(invocation, board, notice, output);
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
