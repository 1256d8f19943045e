#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/state_progress.h"

constexpr unsigned ASK_MS = 5000;
constexpr unsigned LOOK_MS = 200;
constexpr unsigned WAIT_MS = 600000;

static enum apm_err ask_node(const struct cluster_node *node, const char *verb, const char *flag,
                             json_t **ret_body, struct command_error *error)
{
    json_t *args = json_pack("{s:b}", flag, true);
    const struct question question = {.verb = verb, .args = args, .timeout_ms = ASK_MS};
    enum apm_err err = ask_one(node, &question, ret_body, error);

    json_decref(args);
    return err;
}

/* The goal is the peers' present height: after its restart, the node does not know of the blocks
 * above the state at once. */
static enum apm_err allow(const struct invocation *invocation, const struct cluster_node *node,
                          uint64_t *ret_goal, struct command_error *error)
{
    json_t *body = nullptr;
    char what[256];
    enum apm_err err = ask_node(node, "from_state", "is_trial", &body, error);

    if (err != APM_OK)
        return err;
    const uint64_t height = json_u64(body, "height"), tip = json_u64(body, "tip_height");
    *ret_goal = tip > height ? tip : height + 1;
    (void)snprintf(what, sizeof(what),
                   "this removes the %llu blocks that %s has stored, and it will lack all blocks "
                   "below the state",
                   (unsigned long long)json_u64(body, "blocks"), node->name);
    json_decref(body);
    body = nullptr;
    err = confirm(invocation, what, error);
    if (err == APM_OK)
        err = ask_node(node, "from_state", "is_meant", &body, error);
    json_decref(body);
    return err;
}

/* The node restarts on the way, and does not answer then. nullptr: it has not caught up yet. */
static json_t *look(const struct cluster_node *node, uint64_t goal)
{
    struct command_error ignored = {0};
    json_t *status = nullptr;

    if (ask_node(node, "status", "verbose", &status, &ignored) != APM_OK)
        return nullptr;
    const struct state_progress progress = state_progress_of(status);
    if (progress.text[0] != 0)
        tell_progress("%s %s", node->name, progress.text);
    else if (json_u64(status, "height") >= goal && !json_flag(status, "loading") &&
             !json_flag(status, "catching_up"))
        return status;
    json_decref(status);
    return nullptr;
}

static enum apm_err follow(const struct cluster_node *node, uint64_t goal, uint64_t timeout_ms,
                           uint64_t *ret_height, struct command_error *error)
{
    uint64_t end_ms = clock_mono_ms() + timeout_ms;
    json_t *status = nullptr;

    while ((status = look(node, goal)) == nullptr && clock_mono_ms() < end_ms)
        clock_sleep_ms(LOOK_MS);
    tell_progress_end();
    if (status == nullptr) {
        (void)command_fail(error, APM_ERR_UNDECIDED, "%s has not caught up yet", node->name);
        command_hint(error, "it goes on by itself: apm2 consensus status shows how far it is");
        return APM_ERR_UNDECIDED;
    }
    *ret_height = json_u64(status, "height");
    json_decref(status);
    return APM_OK;
}

int cmd_sync_from_state(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    uint64_t timeout_ms = target_timeout(&invocation->target, WAIT_MS), goal = 0, height = 0;

    enum apm_err err = node_conf_open(&invocation->target, &node, &conf, &error);
    conf_destroy(&conf);
    if (err == APM_OK)
        err = allow(invocation, &node, &goal, &error);
    if (err == APM_OK)
        err = follow(&node, goal, timeout_ms, &height, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    json_t *answer = json_pack("{s:s, s:I}", "node", node.name, "height", (json_int_t)height);
    if (say_is_json(invocation))
        output_json(answer);
    else
        (void)printf("%s has caught up, at height %llu\n", node.name, (unsigned long long)height);
    json_decref(answer);
    return 0;
}
