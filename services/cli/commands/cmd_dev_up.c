#include <stdio.h>
#include <strings.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "services/cli/dev/dev_claim.h"
#include "services/cli/dev/dev_create.h"
#include "services/cli/dev/dev_ports.h"
#include "services/cli/dev/dev_wait.h"
#include "services/cli/dev/genesis_plan.h"
#include "services/cli/gateway/dev_gateway.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"

constexpr unsigned HEALTHY_TIMEOUT_MS = 60000;
constexpr unsigned DRAIN_TIMEOUT_MS = 15000;

/* metrics_port's default: dev_create leaves it alone. */
constexpr unsigned STATUS_PAGE_PORT = 9470;

struct dev_up {
    char dir[CLUSTER_PATH_MAX];
    struct dev_plan plan;
    uint64_t timeout_ms;
    struct programs programs;
    struct cluster cluster;
    struct lock net; /* held until the services listen */
    bool is_new;
    bool is_current; /* commands mean it without --cluster */
};

static enum apm_err read_options(const struct invocation *invocation, struct dev_up *up,
                                 struct command_error *error)
{
    uint64_t n_nodes = 4;
    enum apm_err err = cluster_dev_dir(&invocation->target, up->dir, error);
    if (err == APM_OK)
        err = parse_u64(invocation, OPTION_nodes,
                        (struct bounds){GENESIS_VALIDATORS_MIN, MEMBERS_MAX}, &n_nodes, error);
    up->timeout_ms = target_timeout(&invocation->target, HEALTHY_TIMEOUT_MS);
    if (err != APM_OK)
        return err;

    const char *net = invocation->option[OPTION_net];
    up->plan = (struct dev_plan){
        .dir = up->dir,
        .net = net != nullptr ? net : "127.0.10",
        .domain = invocation->option[OPTION_domain],
        .n_nodes = (uint32_t)n_nodes,
        .is_joint = has_option(invocation, OPTION_joint),
    };
    err = genesis_parameters_read(invocation, &up->plan.parameters, error);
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

static enum apm_err check_founding(const struct invocation *invocation, const struct dev_up *up,
                                   struct command_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;

    if (!has_option(invocation, OPTION_parameter) && up->plan.domain == nullptr)
        return APM_OK;
    const enum apm_err err = genesis_read(up->cluster.genesis, &genesis, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    const char *parameter = genesis_parameters_differ(invocation, up->plan.parameters, genesis);
    const bool other_domain = up->plan.domain != nullptr && !has_domain(genesis, up->plan.domain);
    genesis_destroy(&genesis);
    if (parameter == nullptr && !other_domain)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE, "%s holds a cluster that was founded without --%s %s",
                       up->dir, other_domain ? "domain" : "parameter",
                       other_domain ? up->plan.domain : parameter);
    command_hint(error, "%sreplace the cluster with --fresh, or name another --dir",
                 other_domain ? "" : "change it with `apm2 governance set-parameter`, ");
    return APM_ERR_USAGE;
}

/* The requested cluster has to match the existing one. */
static enum apm_err check_shape(const struct invocation *invocation, const struct dev_up *up,
                                struct command_error *error)
{
    const struct cluster *cluster = &up->cluster;
    bool other_n = has_option(invocation, OPTION_nodes) && cluster->n != up->plan.n_nodes;
    bool other_net = has_option(invocation, OPTION_net) && strcmp(cluster->net, up->plan.net) != 0;
    bool other_root = up->plan.is_joint && cluster->actor_key[0] != 0;
    if (!other_n && !other_net && !other_root)
        return check_founding(invocation, up, error);
    (void)command_fail(error, APM_ERR_USAGE, "%s holds a cluster of %u nodes on %s%s", up->dir,
                       cluster->n, cluster->net,
                       other_root ? ", which was founded with an operator" : "");
    command_hint(error, "apm2 dev up without options, with --fresh to replace it, or with "
                        "another --dir");
    return APM_ERR_USAGE;
}

static enum apm_err join_running(const struct invocation *invocation, struct dev_up *up,
                                 struct command_error *error)
{
    if (has_option(invocation, OPTION_fresh)) {
        (void)command_fail(error, APM_ERR_USAGE, "a cluster is running in %s", up->dir);
        command_hint(error, "apm2 dev down, then apm2 dev up --fresh");
        return APM_ERR_USAGE;
    }
    enum apm_err err = cluster_read(up->dir, &up->cluster, error);
    if (err == APM_OK)
        err = check_shape(invocation, up, error);
    if (err == APM_OK && has_option(invocation, OPTION_gateway)) {
        err = dev_gateway_configure(&up->cluster, error);
        if (err == APM_OK)
            err = watcher_ask(up->dir, "add", (struct word_list){}, nullptr, error);
    }
    if (err == APM_OK)
        err = watcher_ask(up->dir, "start", (struct word_list){}, nullptr, error);
    if (err == APM_OK && !say_is_json(invocation))
        tell_progress("the cluster in %s is running already", up->dir);
    return err;
}

/* What an interrupted creation left can be removed without loss. */
static enum apm_err confirm_loss(const struct invocation *invocation, const struct dev_up *up,
                                 struct command_error *error)
{
    char what[CLUSTER_PATH_MAX + 80];
    if (!dev_holds_data(up->dir))
        return APM_OK;
    (void)snprintf(what, sizeof(what), "this destroys the cluster in %s, its ledger and keys",
                   up->dir);
    return confirm(invocation, what, error);
}

static enum apm_err start(const struct invocation *invocation, struct dev_up *up,
                          struct command_error *error)
{
    enum apm_err found = cluster_read(up->dir, &up->cluster, error);
    if (found != APM_OK && found != APM_ERR_NOT_FOUND && !has_option(invocation, OPTION_fresh))
        return found;
    up->is_new = found != APM_OK || has_option(invocation, OPTION_fresh);
    enum apm_err err = programs_find(up->is_new ? nullptr : &up->cluster, &up->programs, error);
    if (err != APM_OK)
        return err;
    err = up->is_new ? confirm_loss(invocation, up, error) : check_shape(invocation, up, error);
    struct dev_ports ports = {
        .net = up->is_new ? up->plan.net : up->cluster.net,
        .n_nodes = up->is_new ? up->plan.n_nodes : up->cluster.n,
        /* The last run may still be stopping, if its supervisor was killed. */
        .wait_ms = found == APM_OK ? DRAIN_TIMEOUT_MS : 0,
    };
    if (err == APM_OK)
        err = dev_net_claim(ports.net, up->timeout_ms, &up->net, error);
    if (err == APM_OK)
        err = dev_ports_check(&ports, error);
    if (err == APM_OK && up->is_new)
        err = dev_create(&up->plan, &up->programs, &up->cluster, error);
    if (err == APM_OK && has_option(invocation, OPTION_gateway))
        err = dev_gateway_configure(&up->cluster, error);
    if (err == APM_OK)
        err = watcher_launch(&up->cluster, &up->programs, error);
    return err;
}

static enum apm_err start_or_join(const struct invocation *invocation, struct dev_up *up,
                                  struct command_error *error)
{
    struct lock claim;
    enum apm_err err = dev_claim(up->dir, up->timeout_ms, &claim, error);
    if (err != APM_OK)
        return err;
    err = watcher_is_running(up->dir) ? join_running(invocation, up, error)
                                      : start(invocation, up, error);
    lock_release(&claim);
    return err;
}

static void report(const struct invocation *invocation, const struct dev_up *up,
                   uint64_t elapsed_ms)
{
    const struct cluster *cluster = &up->cluster;
    uint32_t n_gateways = dev_gateway_is_on(cluster) ? cluster->n : 0;
    if (say_is_json(invocation)) {
        (void)printf("{\"cluster\": \"%s\", \"dir\": \"%s\", \"nodes\": %u, \"net\": \"%s\", "
                     "\"created\": %s, \"elapsed_ms\": %llu, "
                     "\"status_page\": \"http://%s:%u/\"",
                     cluster->name, cluster->dir, cluster->n, cluster->net,
                     up->is_new ? "true" : "false", (unsigned long long)elapsed_ms,
                     cluster->nodes[0].address, STATUS_PAGE_PORT);
        for (uint32_t i = 0; i < n_gateways; i++)
            (void)printf("%s\"http://%s:%u\"", i == 0 ? ", \"gateways\": [" : ", ",
                         cluster->nodes[i].address, DEV_GATEWAY_PORT);
        (void)printf("%s}\n", n_gateways > 0 ? "]" : "");
        return;
    }
    (void)printf("cluster %s: %u nodes on %s.1-%u, healthy after %llu.%llu s; files in %s\n",
                 cluster->name, cluster->n, cluster->net, cluster->n,
                 (unsigned long long)(elapsed_ms / 1000),
                 (unsigned long long)(elapsed_ms % 1000 / 100), cluster->dir);
    (void)printf("status page: http://%s:%u/\n", cluster->nodes[0].address, STATUS_PAGE_PORT);
    if (n_gateways > 0)
        (void)printf("gateway and console: http://%s:%u/, and likewise at the other nodes\n",
                     cluster->nodes[0].address, DEV_GATEWAY_PORT);
    if (n_gateways > 0 && cluster->actor_key[0] == 0)
        (void)printf("both need a token, which a member makes after the first plan: apm2 gateway "
                     "add NAME --prefix PREFIX --key PEM\n");
    bool is_plain = strpbrk(cluster->dir, " $&;|<>()*?[]{}#!~`%") == nullptr;
    const char *quote = is_plain ? "" : "'"; /* dev_claim lets no directory have one in its name */
    if (!up->is_current)
        (void)printf("next: export APM2_CLUSTER=%s%s%s\n", quote, cluster->dir, quote);
    (void)printf("next: apm2 consensus status | apm2 dev status | apm2 dev logs -f | "
                 "apm2 dev down\n");
}

int cmd_dev_up(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct dev_up up = {.net.fd = -1};
    uint64_t began_ms = clock_mono_ms();

    enum apm_err err = read_options(invocation, &up, &error);
    if (err == APM_OK && !has_option(invocation, OPTION_fresh))
        err = dev_check_version(up.dir, &error);
    if (err == APM_OK)
        err = start_or_join(invocation, &up, &error);
    if (err == APM_OK) {
        up.is_current = cluster_note_context(&up.cluster);
        err = dev_wait_healthy(&up.cluster, up.timeout_ms, &error);
    }
    lock_release(&up.net);
    if (err != APM_OK)
        return say_error(invocation, &error);
    int code = has_option(invocation, OPTION_gateway) && up.cluster.actor_key[0] != 0
                   ? dev_gateway_add_caller(invocation, &up.cluster)
                   : 0;
    if (code == 0)
        report(invocation, &up, clock_mono_ms() - began_ms);
    return code;
}
