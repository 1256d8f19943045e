#include <stdlib.h>
#include <unistd.h>

#include "services/cli/front/proposal_report.h"
#include "services/cli/front/recovery_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/decide.h"
#include "services/cli/ops/governance/past_changes.h"
#include "services/cli/output/output_json.h"

static int show_recovery(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct recovery_plan *plan = nullptr;

    if (recovery_plan_read(path, &plan, &error) != APM_OK)
        return say_error(invocation, &error);
    recovery_report(invocation, plan, path);
    free(plan);
    return 0;
}

/* A file is shown without a network too. */
static int show_file(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;

    if (recovery_is_file(invocation->args[0]))
        return show_recovery(invocation, invocation->args[0]);
    enum apm_err err = proposal_read(invocation->args[0], &proposal, &detail);
    if (err != APM_OK) {
        (void)command_fail(&error, err, "%s", detail.text);
        return say_error(invocation, &error);
    }
    board_judge_if_here(invocation->target, proposal);
    proposal_report(invocation, proposal, invocation->args[0]);
    proposal_destroy(&proposal);
    return 0;
}

/* False: the ledger does not have it either. */
static bool show_past(const struct invocation *invocation)
{
    json_t *change = past_changes_find(&invocation->target, invocation->args[0]);

    if (change == nullptr)
        return false;
    if (say_is_json(invocation))
        output_json(change);
    else
        proposal_report_past(change);
    json_decref(change);
    return true;
}

int cmd_governance_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct board *board = nullptr;
    const struct notice *notice = nullptr;
    const char *output = invocation->option[OPTION_output];

    if (output == nullptr && access(invocation->args[0], F_OK) == 0)
        return show_file(invocation);
    enum apm_err err = board_read(&invocation->target, &board, &error);
    if (err == APM_OK)
        err = board_find(board, invocation->args[0], &notice, &error);
    if ((err == APM_ERR_NOT_FOUND || !board_is_here(&invocation->target)) && err != APM_OK &&
        output == nullptr && show_past(invocation)) {
        board_destroy(&board);
        return 0;
    }
    if (err == APM_OK && output != nullptr)
        err = decide_save(notice->proposal, output, &error);
    if (err == APM_OK)
        proposal_report_notice(invocation, board, notice, output);
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
