#include "services/cli/front/closing_report.h"
#include "services/cli/front/decision_command.h"
#include "services/cli/front/proposal_report.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/approving.h"

static enum apm_err review(const struct invocation *invocation, const struct notice *notice,
                           struct command_error *error)
{
    if (!say_is_json(invocation))
        proposal_report_author(notice);
    if (closing_print(invocation, proposal_rules(notice->proposal)) > 0 &&
        confirm_has_person(invocation))
        return confirm(invocation, "you approve the move without these changes", error);
    return has_option(invocation, OPTION_approve_with)
               ? proposal_review(invocation, notice->proposal, error)
               : APM_OK;
}

int cmd_governance_approve(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct decision_options options;
    struct board *board = nullptr;
    const struct notice *notice = nullptr;

    enum apm_err err = decision_options_read(invocation, &options, &error);
    if (err == APM_OK)
        err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = approving_find(board, invocation->args[0], &notice, &error);
    if (err == APM_OK)
        err = review(invocation, notice, &error);
    if (err == APM_OK)
        err = approving_add(&invocation->target, &options.terms, notice->proposal, &error);
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
