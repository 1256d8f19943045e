#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"
#include "services/cli/front/proposal_report.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/past_changes.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_json(const struct board *board)
{
    char support[CHANGE_TEXT_BYTES], change[CHANGE_TEXT_BYTES];
    json_t *all = json_array();

    for (uint32_t i = 0; i < board->n; i++) {
        json_t *one = proposal_to_json(board->list[i].proposal);
        (void)json_object_set_new(one, "state",
                                  json_string(proposal_state_text(board, &board->list[i])));
        (void)json_object_set_new(one, "proposed_by", json_string(board->list[i].author));
        support_text(board->list[i].proposal, support);
        change_text(board->list[i].proposal, change);
        (void)json_object_set_new(one, "support", json_string(support));
        (void)json_object_set_new(one, "change", json_string(change));
        (void)json_array_append_new(all, one);
    }
    json_t *body = json_pack("{s:o}", "proposals", all);
    if (board->voids != nullptr)
        (void)json_object_set(body, "voided", json_object_get(board->voids, "proposals"));
    output_json(body);
    json_decref(body);
}

/* Such as those that have only travelled as files. */
static void print_unknown_voids(struct board *board)
{
    const json_t *ids = json_object_get(board->voids, "proposals");
    struct hash id;

    for (size_t i = 0; i < json_array_size(ids); i++)
        if (json_hex(json_array_get(ids, i), sizeof(id), id.b) &&
            board_notice(board, &id) == nullptr)
            (void)printf("%.12s is void: %s\n", hash_to_text(&id).text,
                         outcome_text(OUTCOME_PROPOSAL_VOID));
}

static void print_table(struct board *board)
{
    static const char *const headers[] = {"ID", "STATE", "APPROVALS", "FROM", "CHANGE"};
    char id[13], support[CHANGE_TEXT_BYTES], change[CHANGE_TEXT_BYTES];
    struct table table;

    table_init(&table, headers, N_ELEMENTS(headers));
    for (uint32_t i = 0; i < board->n; i++) {
        const struct notice *notice = &board->list[i];
        (void)snprintf(id, sizeof(id), "%.12s", hash_to_text(&notice->proposal->content).text);
        support_text(notice->proposal, support);
        change_text(notice->proposal, change);
        const char *const cells[] = {id, proposal_state_text(board, notice), support,
                                     notice->author, change};
        table_add(&table, cells);
    }
    table_print(&table);
    for (uint32_t i = 0; i < board->n; i++)
        if (board_is_stuck(board, &board->list[i]))
            proposal_report_stuck(board->list[i].proposal, board->list[i].refusal);
    print_unknown_voids(board);
}

static int list_past(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *body = json_pack("{s:[]}", "changes"), *changes = json_object_get(body, "changes");
    const enum apm_err err = past_changes_read(&invocation->target, changes, &error);

    if (err == APM_OK && say_is_json(invocation))
        output_json(body);
    for (size_t i = 0; err == APM_OK && !say_is_json(invocation) && i < json_array_size(changes);
         i++) {
        (void)printf("%s", i > 0 ? "\n" : "");
        proposal_report_past(json_array_get(changes, i));
    }
    json_decref(body);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

int cmd_governance_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct board *board = nullptr;

    if (has_option(invocation, OPTION_past))
        return list_past(invocation);
    if (board_read(&invocation->target, &board, &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        print_json(board);
    else
        print_table(board);
    board_destroy(&board);
    return 0;
}
