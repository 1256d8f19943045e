/* Moves a caller's keys into an etcd. The caller itself is only read. */
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/etcd/caller_read.h"
#include "services/cli/etcd/etcd_read.h"
#include "services/cli/etcd/etcd_write.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"

static void hint_to_empty(const struct move *move, struct command_error *error)
{
    command_hint(error, move->scope.is_whole ? "if no earlier export has finished there, use a new "
                                               "etcd, or name the caller's keys with --prefix"
                                             : "if no earlier export has finished there, use a new "
                                               "etcd, or delete those keys with etcdctl");
}

static const struct move_way way = {.read_source = caller_read,
                                    .read_target = etcd_read,
                                    .write = etcd_write,
                                    .hint_to_empty = hint_to_empty};

#define RAISING                                                                                    \
    "save a snapshot of etcd, and restore it with `etcdutl snapshot restore --bump-revision %llu " \
    "--mark-compacted`"

struct export_result {
    uint64_t bump;      /* by which etcd's revisions have to be raised first; 0: they are above */
    uint64_t compacted; /* as etcd_write_find_compaction */
    uint64_t left_ms;   /* of the leases */
};

static void advise_raise(const struct export_result *result)
{
    if (result->bump != 0)
        (void)printf("etcd's revisions have to be raised above ours first: " RAISING "\n",
                     (unsigned long long)result->bump);
}

/* A dry run tells it as the next step, as that of an import does. */
static void check_revisions(struct move *move, const struct export_result *result)
{
    struct command_error found = {0};

    if (result->bump == 0 || move->is_dry)
        return;
    (void)command_fail(&found, APM_ERR_REJECTED,
                       "the caller is at revision %llu and etcd at %llu; clients fail when "
                       "revisions go back",
                       (unsigned long long)move->source.revision,
                       (unsigned long long)move->target.revision);
    command_hint(&found, RAISING, (unsigned long long)result->bump);
    move_add_obstacle(move, &found);
}

static int64_t shortest_ttl_s(const struct move_snapshot *source)
{
    int64_t ttl_s = 0;

    for (size_t i = 0; i < source->n_leases; i++)
        if (i == 0 || source->leases[i].ttl_s < ttl_s)
            ttl_s = source->leases[i].ttl_s;
    return ttl_s;
}

static void report(const struct move *move, const struct export_result *result)
{
    json_t *json = move_report(move);

    if (json != nullptr) {
        json_set_u64(json, "bump_revision", result->bump);
        json_set_u64(json, "compact_revision", result->compacted);
        if (!move->is_dry && move->source.n_leases > 0)
            json_set_u64(json, "leases_left_ms", result->left_ms);
        output_json(json);
        json_decref(json);
        return;
    }
    if (!move->is_dry)
        (void)printf("both sides are equal, and etcd is at revision %llu\n",
                     (unsigned long long)move->target.revision);
    if (result->compacted != 0)
        (void)printf(
            "etcd's history %s compacted up to our revision, so that watchers list again\n",
            move->is_dry ? "will be" : "is");
    if (move->source.n_leases > 0 && move->is_dry)
        (void)printf("the shortest lease has a TTL of %lld s\n",
                     (long long)shortest_ttl_s(&move->source));
    else if (move->source.n_leases > 0)
        (void)printf("start the clients within %llu s, before the first lease ends in etcd\n",
                     (unsigned long long)result->left_ms / 1000);
    advise_raise(result);
}

/* With prefixes, the caller's mark may be that of other keys. */
static void check_is_finished(struct move *move)
{
    struct command_error found = {0};

    if (move->source.mark.modified == 0 || !move->scope.is_whole)
        return;
    (void)command_fail(&found, APM_ERR_REJECTED, "the caller %s holds an unfinished import",
                       move->caller.name);
    command_hint(&found, "repeat that import, or name the keys that are complete with --prefix");
    move_add_obstacle(move, &found);
}

static void carry_out(struct move *move, struct command_error *error)
{
    struct export_result result = {.bump = move->target.revision < move->source.revision
                                               ? move->source.revision + MOVE_REVISIONS_AHEAD
                                               : 0};

    check_is_finished(move);
    etcd_write_check(move);
    check_revisions(move, &result);
    if (result.bump == 0 && move->obstacles.err == APM_OK)
        result.compacted = etcd_write_find_compaction(move, error);
    if (move->obstacles.err != APM_OK) {
        move_progress_clear();
        if (move->is_dry && !say_is_json(move->invocation))
            advise_raise(&result);
    } else if (error->err == APM_OK &&
               (move->is_dry || (move_copy(move, error) == APM_OK &&
                                 etcd_write_finish(move, &result.left_ms, error) == APM_OK))) {
        report(move, &result);
    }
    move_hint_to_continue(error);
}

int cmd_etcd_export(const struct invocation *invocation)
{
    struct move move = {.invocation = invocation, .way = &way};
    struct command_error error = {0};

    if (move_survey(&move, &error) == APM_OK)
        carry_out(&move, &error);
    return move_close(&move, &error);
}
