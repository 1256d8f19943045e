#include "services/cli/ops/dev/dev_up.h"

#include <stdio.h>
#include <strings.h>

#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/ops/dev/dev_claim.h"
#include "services/cli/ops/dev/dev_create.h"
#include "services/cli/ops/dev/dev_gateway.h"
#include "services/cli/ops/dev/dev_ports.h"
#include "services/cli/ops/dev/dev_wait.h"

constexpr unsigned HEALTHY_TIMEOUT_MS = 60000;
constexpr unsigned DRAIN_TIMEOUT_MS = 15000;
struct job {
    const struct dev_up_request *request;
    char dir[CLUSTER_PATH_MAX];
    struct dev_plan plan;
    uint64_t timeout_ms;
    struct programs programs;
    struct cluster *cluster;
    struct lock net; /* held until the services listen */
    bool is_new;
};

static enum apm_err make_plan(const struct target *target, struct job *up,
                              struct command_error *error)
{
    const struct dev_up_request *request = up->request;
    enum apm_err err = cluster_dev_dir(target, up->dir, error);
    if (err != APM_OK)
        return err;

    const char *net = request->net;
    up->plan = (struct dev_plan){
        .dir = up->dir,
        .net = net != nullptr ? net : "127.0.10",
        .domain = request->domain,
        .n_nodes = request->n_nodes != 0 ? request->n_nodes : 4,
        .is_joint = request->is_joint,
    };
    err = genesis_parameters_read(request->parameters, &up->plan.parameters, error);
    if (err != APM_OK)
        return err;
    if (!dev_net_is_valid(up->plan.net))
        return command_fail(
            error, APM_ERR_USAGE,
            "--net: \"%s\" is not three numbers of a loopback address, as in 127.0.10", net);
    if (strlen(up->dir) > CLUSTER_DIR_MAX)
        return command_fail(
            error, APM_ERR_USAGE,
            "%s: longer than %u bytes, too long for socket paths; choose another --dir", up->dir,
            CLUSTER_DIR_MAX);
    return APM_OK;
}

static bool has_domain(const struct genesis *genesis, const char *domain)
{
    const char *dot = strchr(genesis->cards[0].address, '.');

    return dot != nullptr && strcasecmp(dot + 1, domain) == 0;
}

static enum apm_err check_founding(const struct job *up, struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;

    if (up->request->parameters.n == 0 && up->plan.domain == nullptr)
        return APM_OK;
    const enum apm_err err = genesis_read(up->cluster->genesis, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    const char *parameter =
        genesis_parameters_differ(up->request->parameters, up->plan.parameters, genesis);
    const bool other_domain = up->plan.domain != nullptr && !has_domain(genesis, up->plan.domain);
    genesis_destroy(&genesis);
    if (parameter == nullptr && !other_domain)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE, "%s holds a cluster that was founded without --%s %s",
                       up->dir, other_domain ? "domain" : "parameter",
                       other_domain ? up->plan.domain : parameter);
    command_hint(error, "%-sreplace the cluster with --fresh, or name another --dir",
                 other_domain ? "" : "change it with `apm2 governance set-parameter`, ");
    return APM_ERR_USAGE;
}

/* The requested cluster has to match the existing one. */
static enum apm_err check_shape(const struct job *up, struct command_error *error)
{
    const struct cluster *cluster = up->cluster;
    bool other_n = up->request->n_nodes != 0 && cluster->n != up->plan.n_nodes;
    bool other_net = up->request->net != nullptr && strcmp(cluster->net, up->plan.net) != 0;
    bool other_root = up->plan.is_joint && cluster->actor_key[0] != 0;
    if (!other_n && !other_net && !other_root)
        return check_founding(up, error);
    (void)command_fail(error, APM_ERR_USAGE, "%s holds a cluster of %u nodes on %s%s", up->dir,
                       cluster->n, cluster->net,
                       other_root ? ", which was founded with an operator" : "");
    command_hint(error, "apm2 dev up without options, with --fresh to replace it, or with "
                        "another --dir");
    return APM_ERR_USAGE;
}

static enum apm_err join_running(struct job *up, struct command_error *error)
{
    if (up->request->is_fresh) {
        (void)command_fail(error, APM_ERR_USAGE, "a cluster is running in %s", up->dir);
        command_hint(error, "apm2 dev down, then apm2 dev up --fresh");
        return APM_ERR_USAGE;
    }
    enum apm_err err = cluster_read(up->dir, up->cluster, error);
    if (err == APM_OK)
        err = check_shape(up, error);
    if (err == APM_OK && up->request->has_gateways) {
        err = dev_gateway_configure(up->cluster, error);
        if (err == APM_OK)
            err = watcher_ask(up->dir, "add", (struct word_list){}, nullptr, error);
    }
    if (err == APM_OK)
        err = watcher_ask(up->dir, "start", (struct word_list){}, nullptr, error);
    if (err == APM_OK)
        tell_note("the cluster in %s is running already", up->dir);
    return err;
}

/* What an interrupted creation left can be removed without loss. */
static enum apm_err confirm_loss(const struct job *up, struct command_error *error)
{
    char what[CLUSTER_PATH_MAX + 80];
    if (!dev_holds_data(up->dir))
        return APM_OK;
    (void)snprintf(what, sizeof(what), "this destroys the cluster in %s, its ledger and keys",
                   up->dir);
    return tell_and_confirm(what, error);
}

static enum apm_err start(struct job *up, struct command_error *error)
{
    enum apm_err found = cluster_read(up->dir, up->cluster, error);
    if (found != APM_OK && found != APM_ERR_NOT_FOUND && !up->request->is_fresh)
        return found;
    up->is_new = found != APM_OK || up->request->is_fresh;
    enum apm_err err = programs_find(up->is_new ? nullptr : up->cluster, &up->programs, error);
    if (err != APM_OK)
        return err;
    err = up->is_new ? confirm_loss(up, error) : check_shape(up, error);
    struct dev_ports ports = {
        .net = up->is_new ? up->plan.net : up->cluster->net,
        .n_nodes = up->is_new ? up->plan.n_nodes : up->cluster->n,
        /* The last run may still be stopping, if its supervisor was killed. */
        .wait_ms = found == APM_OK ? DRAIN_TIMEOUT_MS : 0,
    };
    if (err == APM_OK)
        err = dev_net_claim(ports.net, up->timeout_ms, &up->net, error);
    if (err == APM_OK)
        err = dev_ports_check(&ports, error);
    if (err == APM_OK && up->is_new)
        err = dev_create(&up->plan, &up->programs, up->cluster, error);
    if (err == APM_OK && up->request->has_gateways)
        err = dev_gateway_configure(up->cluster, error);
    if (err == APM_OK)
        err = watcher_launch(up->cluster, &up->programs, error);
    return err;
}

static enum apm_err start_or_join(struct job *up, struct command_error *error)
{
    struct lock claim;
    enum apm_err err = dev_claim(up->dir, up->timeout_ms, &claim, error);
    if (err != APM_OK)
        return err;
    err = watcher_is_running(up->dir) ? join_running(up, error) : start(up, error);
    lock_release(&claim);
    return err;
}

enum apm_err dev_up(const struct target *target, const struct dev_up_request *request,
                    struct dev_up *ret_up, struct command_error *ret_error)
{
    struct job up = {.request = request,
                     .timeout_ms = target_timeout(target, HEALTHY_TIMEOUT_MS),
                     .cluster = &ret_up->cluster,
                     .net.fd = -1};

    enum apm_err err = make_plan(target, &up, ret_error);
    if (err == APM_OK)
        err = start_or_join(&up, ret_error);
    if (err == APM_OK) {
        ret_up->is_new = up.is_new;
        ret_up->is_current = cluster_note_context(up.cluster);
        err = dev_wait_healthy(up.cluster, up.timeout_ms, ret_error);
    }
    lock_release(&up.net);
    if (err == APM_OK && request->has_gateways && up.cluster->actor_key[0] != 0)
        err = dev_gateway_add_caller(target, up.cluster, ret_error);
    return err;
}
