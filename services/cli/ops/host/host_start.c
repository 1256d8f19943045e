#include "services/cli/ops/host/host_start.h"

#include <unistd.h>

#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/process.h"

#define SYSTEMCTL "/usr/bin/systemctl"
constexpr unsigned ANSWER_MS = 2000;

static bool does_answer(const struct cluster_node *node)
{
    const struct question question = {.verb = "status", .timeout_ms = ANSWER_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;
    bool is_there = ask_one(node, &question, &status, &ignored) == APM_OK;

    json_decref(status);
    return is_there;
}

/* Without `waits` it returns before systemd has done it. */
static enum apm_err call(const char *verb, bool waits, struct command_error *error)
{
    const char *const argv[] = {SYSTEMCTL, waits ? "--quiet" : "--no-block", verb, "apm2d",
                                nullptr};
    char output[512];

    if (process_run(&(struct process){.argv = argv}, output, sizeof(output)))
        return APM_OK;
    (void)command_fail(error, APM_ERR_FAILED, "%s: %s", advice("systemctl %s apm2d", verb).text,
                       output);
    command_hint(error, "systemctl status apm2d");
    return error->err;
}

enum apm_err host_start(const struct cluster_node *node, struct command_error *ret_error)
{
    if (strcmp(node->config, CLUSTER_HOST_CONFIG) != 0 || geteuid() != 0 ||
        cluster_host_of(node) != HOST_SYSTEMD || does_answer(node))
        return APM_OK;
    enum apm_err err = call("enable", false, ret_error);
    /* Not "start": it may run, and have failed for want of its genesis. */
    return err == APM_OK ? call("restart", false, ret_error) : err;
}

enum apm_err host_restart(struct command_error *ret_error)
{
    return call("restart", true, ret_error);
}
