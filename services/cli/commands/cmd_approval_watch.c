#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "services/cli/front/approval_text.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/approval/approval_follow.h"

static void add_summary(json_t *approval)
{
    struct buf summary;

    buf_init(&summary, JSON_BYTES_MAX);
    approval_request_summary(json_object_get(approval, "request"), &summary);
    (void)json_object_set_new(
        approval, "summary",
        json_sprintf("%s asks for %s", approval_requester(approval, 0).text, buf_str(&summary)));
    buf_release(&summary);
}

static void print_json(json_t *approval)
{
    add_summary(approval);
    json_show_line(approval, stdout, JSON_COMPACT);
    (void)fflush(stdout);
}

static void print_text(json_t *approval)
{
    add_summary(approval);
    (void)printf("%s: %s\n", approval_shown_id(approval).text, json_text(approval, "summary"));
    (void)fflush(stdout);
}

/* False: nobody reads the output any more. */
static bool pause_while_read(int wait_ms)
{
    return poll(&(struct pollfd){.fd = STDOUT_FILENO}, 1, wait_ms) <= 0 && ferror(stdout) == 0;
}

int cmd_approval_watch(const struct invocation *invocation)
{
    const struct approval_inbox inbox = {
        .policy = invocation->option[OPTION_policy],
        .take = say_is_json(invocation) ? print_json : print_text,
        .pause = has_option(invocation, OPTION_once) ? nullptr : pause_while_read};
    struct command_error error = {0};

    error.err = approval_follow(&invocation->target, &inbox, &error);
    return say_error(invocation, &error);
}
