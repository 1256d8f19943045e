#include <stdio.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/dev/dev_gateway.h"
#include "services/cli/ops/dev/dev_ports.h"
#include "services/cli/ops/dev/dev_up.h"

/* metrics_port's default: dev_create leaves it alone. */
constexpr unsigned STATUS_PAGE_PORT = 9470;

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
    if (!up->is_current)
        (void)fputs(advice("next: export APM2_CLUSTER=%s\n", cluster->dir).text, stdout);
    (void)printf("next: apm2 consensus status | apm2 dev status | apm2 dev logs -f | "
                 "apm2 dev down\n");
}

int cmd_dev_up(const struct invocation *invocation)
{
    struct command_error error = {0};
    const struct option_values parameters = option_values(invocation, OPTION_parameter);
    uint64_t began_ms = clock_mono_ms(), n_nodes = 0;
    struct dev_up up;

    if (parse_u64(invocation, OPTION_nodes, (struct bounds){GENESIS_VALIDATORS_MIN, MEMBERS_MAX},
                  &n_nodes, &error) != APM_OK)
        return say_error(invocation, &error);
    const struct dev_up_request request = {
        .n_nodes = (uint32_t)n_nodes,
        .net = invocation->option[OPTION_net],
        .domain = invocation->option[OPTION_domain],
        .parameters = option_words(&parameters),
        .is_joint = has_option(invocation, OPTION_joint),
        .has_gateways = has_option(invocation, OPTION_gateway),
        .is_fresh = has_option(invocation, OPTION_fresh),
    };
    if (dev_up(&invocation->target, &request, &up, &error) != APM_OK)
        return say_error(invocation, &error);

    report(invocation, &up, clock_mono_ms() - began_ms);
    return 0;
}
