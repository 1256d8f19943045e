#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/governance/finder.h"
#include "services/cli/output/output_json.h"

constexpr unsigned TIMEOUT_MS = 10000;

static void report(const struct invocation *invocation, const struct finder *finder)
{
    const struct membership *found = &finder->newest.members;
    const char *path = finder->known->view.path;

    if (!finder->roll.has_quorum)
        (void)fprintf(stderr,
                      "apm2: only %u of these %u validators answer%s. If the cluster was recovered "
                      "without %s, name one of the new validators\n",
                      finder->roll.n_answering, found->n, finder->roll.observed,
                      finder->host.address);
    if (!say_is_json(invocation)) {
        (void)printf("the validators of epoch %llu, kept in %s:\n",
                     (unsigned long long)found->set.epoch, path);
        for (uint32_t i = 0; i < found->n; i++)
            (void)printf("  %s at %s\n", found->cards[i].id, found->cards[i].address);
        return;
    }
    json_t *rows = json_array();
    for (uint32_t i = 0; i < found->n; i++)
        json_array_append_new(rows, json_pack("{s:s, s:s}", "id", found->cards[i].id, "address",
                                              found->cards[i].address));
    json_t *json = json_pack("{s:I, s:o, s:b}", "epoch", (json_int_t)found->set.epoch, "validators",
                             rows, "has_quorum", finder->roll.has_quorum);
    output_json(json);
    json_decref(json);
}

static enum apm_err find(const struct invocation *invocation, const struct cluster *cluster,
                         const struct known_members *known, struct command_error *error)
{
    uint64_t timeout_ms = target_timeout(&invocation->target, TIMEOUT_MS);

    struct finder *finder = mem_new(1, sizeof(*finder));
    finder->named = invocation->args[0];
    finder->genesis_path = cluster->genesis;
    finder->known = known;
    enum apm_err err = finder_run(finder, timeout_ms, error);
    if (err == APM_OK)
        report(invocation, finder);
    free(finder);
    return err;
}

int cmd_consensus_find(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct known_members *known = nullptr;
    struct cluster cluster;

    enum apm_err err = cluster_open(&invocation->target, &cluster, &error);
    if (err == APM_OK && cluster.nodes[0].run_dir[0] != 0) {
        (void)command_fail(&error, APM_ERR_USAGE, "a node follows the validators by itself");
        command_hint(&error, "for a client: apm2 --cluster ./genesis.json consensus find %s",
                     invocation->args[0]);
        return say_error(invocation, &error);
    }
    if (err == APM_OK)
        err = known_members_read(&cluster, &known, &error);
    if (err == APM_OK)
        err = find(invocation, &cluster, known, &error);
    known_members_destroy(&known);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
