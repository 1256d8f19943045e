#include <stdio.h>

#include "common/pure/base/utf8.h"
#include "services/cli/front/approval_command.h"
#include "services/cli/front/approval_text.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"

constexpr unsigned SUMMARY_COLUMNS = 60;

static struct key_label requester_of(const json_t *approval)
{
    return approval_requester(approval, 8);
}

/* The bytes of its first SUMMARY_COLUMNS characters. */
static size_t shown_size(struct span text)
{
    struct span rest = text;

    for (uint32_t n = 0; n < SUMMARY_COLUMNS && rest.size > 0; n++)
        (void)utf8_take(&rest);
    return text.size - rest.size;
}

/* Not a table of output_text.h, which would shorten an id. */
static void print(const json_t *body)
{
    const json_t *approvals = json_object_get(body, "approvals");
    int width = 2, requester_width = 9;
    struct buf summary;

    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const struct shown_id id = approval_shown_id(json_array_get(approvals, i));
        width = (int)strlen(id.text) > width ? (int)strlen(id.text) : width;
        const int size = (int)strlen(requester_of(json_array_get(approvals, i)).text);
        requester_width = size > requester_width ? size : requester_width;
    }
    (void)printf("%-*s  %-9s  %-5s  %-*s  %s\n", width, "ID", "STATE", "VOTES", requester_width,
                 "REQUESTER", "REQUEST");
    buf_init(&summary, JSON_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const json_t *approval = json_array_get(approvals, i);
        const struct shown_id id = approval_shown_id(approval);
        buf_clear(&summary);
        approval_request_summary(json_object_get(approval, "request"), &summary);
        (void)printf("%-*s  %-9s  %2llu/%-2llu  %-*s  %s%.*s%s\n", width, id.text,
                     json_text(approval, "state"), (unsigned long long)json_u64(approval, "yes"),
                     (unsigned long long)json_u64(approval, "need"), requester_width,
                     requester_of(approval).text,
                     json_flag(approval, "requester_gone") ? "[requester gone] " : "",
                     (int)shown_size(buf_span(&summary)), buf_str(&summary),
                     summary.size > shown_size(buf_span(&summary)) ? " [more]" : "");
    }
    buf_release(&summary);
    if (json_flag(body, "history_pruned"))
        (void)fputs("apm2: note: older requests may be missing, because their history is pruned\n",
                    stderr);
}

int cmd_approval_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t since_ms = 0;
    struct apm2_approval_task task = {.verb = APM2_APPROVAL_LIST,
                                      .policy = invocation->option[OPTION_policy],
                                      .includes_ended = has_option(invocation, OPTION_all) ||
                                                        has_option(invocation, OPTION_state)};

    task.includes_history = has_option(invocation, OPTION_history);
    if (!task.includes_history && has_option(invocation, OPTION_since))
        return say_usage(invocation, "--since goes with --history");
    if (parse_ms(invocation, OPTION_since, &since_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    task.since_s = apm2_approval_since_s(since_ms);
    return approval_read_command(invocation, task, print);
}
