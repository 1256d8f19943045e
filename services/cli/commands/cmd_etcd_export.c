#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/front/move_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/etcd/move_export.h"
#include "services/cli/output/output_json.h"

static void advise_raise(const struct export_result *result)
{
    if (result->bump != 0)
        (void)printf("etcd's revisions have to be raised above ours first: " EXPORT_RAISING "\n",
                     (unsigned long long)result->bump);
}

static int64_t shortest_ttl_s(const struct move_snapshot *source)
{
    int64_t ttl_s = 0;

    for (size_t i = 0; i < source->n_leases; i++)
        if (i == 0 || source->leases[i].ttl_s < ttl_s)
            ttl_s = source->leases[i].ttl_s;
    return ttl_s;
}

static void report(const struct invocation *invocation, const struct move *move,
                   const struct export_result *result)
{
    json_t *json = move_report(invocation, move);

    if (json != nullptr) {
        json_set_u64(json, "bump_revision", result->bump);
        json_set_u64(json, "compact_revision", result->compacted);
        if (!move->request.is_dry && move->source.n_leases > 0)
            json_set_u64(json, "leases_left_ms", result->left_ms);
        output_json(json);
        json_decref(json);
        return;
    }
    if (!move->request.is_dry)
        (void)printf("both sides are equal, and etcd is at revision %llu\n",
                     (unsigned long long)move->target.revision);
    if (result->compacted != 0)
        (void)printf(
            "etcd's history %s compacted up to our revision, so that watchers list again\n",
            move->request.is_dry ? "will be" : "is");
    if (move->source.n_leases > 0 && move->request.is_dry)
        (void)printf("the shortest lease has a TTL of %lld s\n",
                     (long long)shortest_ttl_s(&move->source));
    else if (move->source.n_leases > 0)
        (void)printf("start the clients within %llu s, before the first lease ends in etcd\n",
                     (unsigned long long)result->left_ms / 1000);
    advise_raise(result);
}

int cmd_etcd_export(const struct invocation *invocation)
{
    struct option_values prefixes;
    struct move move = {.request = move_options(invocation, &prefixes)};
    struct command_error error = {0};
    struct export_result result;

    if (move_export(&move, &result, &error) == APM_OK && move.obstacles.err == APM_OK)
        report(invocation, &move, &result);
    else if (error.err == APM_OK && move.request.is_dry && !say_is_json(invocation))
        advise_raise(&result);
    return move_finish(invocation, &move, &error);
}
