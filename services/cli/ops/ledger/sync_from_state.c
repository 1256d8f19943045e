#include "services/cli/ops/ledger/sync_from_state.h"

#include <stdio.h>

#include "common/platform/conf/conf_value.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/cluster/state_progress.h"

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
static enum apm_err allow(const struct cluster_node *node, uint64_t *ret_goal,
                          struct command_error *error)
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
    err = tell_and_confirm(what, error);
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

enum apm_err sync_from_state(const struct target *target, struct cluster_node *ret_node,
                             uint64_t *ret_height, struct command_error *ret_error)
{
    struct conf *conf = nullptr;
    uint64_t goal = 0;

    enum apm_err err = node_conf_open(target, ret_node, &conf, ret_error);
    conf_destroy(&conf);
    if (err == APM_OK)
        err = allow(ret_node, &goal, ret_error);
    return err == APM_OK
               ? follow(ret_node, goal, target_timeout(target, WAIT_MS), ret_height, ret_error)
               : err;
}
