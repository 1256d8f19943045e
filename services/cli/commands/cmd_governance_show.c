#include <stdlib.h>
#include <unistd.h>

#include "services/cli/ops/governance/board_client.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/governance/recovery_report.h"
#include "services/cli/governance/past_changes.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"

/* Only a node of this host is asked, and it need not answer. */
static void ask_if_void(const struct target *given, struct proposal *proposal)
{
    struct target target = *given;
    struct command_error ignored = {0};
    struct board *board = nullptr;

    if (!given->has_timeout)
        target_set_timeout(&target, 2000);
    if (board_is_here(given) && board_open(&target, &board, &ignored) == APM_OK &&
        hash_eq(&board->chain, &proposal->chain))
        board_judge(board, proposal);
    board_destroy(&board);
}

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
    ask_if_void(&invocation->target, proposal);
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
        past_change_print(change);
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
        err = proposal_save(notice->proposal, output, &error);
    if (err == APM_OK)
        proposal_report_notice(invocation, board, notice, output);
    board_destroy(&board);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
