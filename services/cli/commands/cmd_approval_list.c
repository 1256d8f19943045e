#include <stdio.h>
#include <stdlib.h>

#include "services/cli/approval/approval_call.h"
#include "services/cli/approval/approval_text.h"
#include "services/cli/output/output_text.h"

#define SUMMARY_COLUMNS 60u

/* Not a table of output_text.h, which would shorten an id. */
static void print(const json_t *body)
{
    const json_t *approvals = json_object_get(body, "approvals");
    int width = 2;
    struct buf summary;

    for (size_t i = 0; i < json_array_size(approvals); i++) {
        char *id = approval_id_word(json_array_get(approvals, i));
        width = (int)strlen(id) > width ? (int)strlen(id) : width;
        free(id);
    }
    (void)printf("%-*s  %-9s  %-5s  %-9s  %s\n", width, "ID", "STATE", "VOTES", "REQUESTER",
                 "REQUEST");
    buf_init(&summary, JSON_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(approvals); i++) {
        const json_t *approval = json_array_get(approvals, i);
        char *id = approval_id_word(approval);
        buf_clear(&summary);
        approval_request_summary(json_object_get(approval, "request"), &summary);
        (void)printf("%-*s  %-9s  %2llu/%-2llu  %-9.8s  %.*s%s\n", width, id,
                     json_text(approval, "state"), (unsigned long long)json_u64(approval, "yes"),
                     (unsigned long long)json_u64(approval, "need"),
                     json_text(approval, "requester"), (int)SUMMARY_COLUMNS, buf_str(&summary),
                     summary.size > SUMMARY_COLUMNS ? " [more]" : "");
        free(id);
    }
    buf_release(&summary);
}

int cmd_approval_list(const struct invocation *invocation)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_LIST,
                                            .policy = invocation->option[OPTION_policy],
                                            .includes_ended = has_option(invocation, OPTION_all)};

    return approval_read_command(invocation, task, print);
}
