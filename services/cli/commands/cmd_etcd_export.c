/* Moves a caller's keys into an etcd. The caller itself is only read. */
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/etcd/caller_read.h"
#include "services/cli/etcd/etcd_read.h"
#include "services/cli/etcd/etcd_write.h"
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

/* What etcd needs so that no client takes one of its revisions for one of ours. */
enum advice { ADVICE_NONE, ADVICE_COMPACT, ADVICE_BUMP };

/* A watcher resumes at most at the revision after ours, which etcd must report as compacted. */
static enum advice find_advice(struct move *move, struct command_error *error)
{
    const uint64_t next = move->source.revision + 1;

    if (move->target.revision <= next)
        return ADVICE_BUMP;
    json_decref(etcd_link_call(&move->link, "kv/range",
                               json_pack("{s:o, s:o}", "key", etcd_read_mark_key(move), "revision",
                                         etcd_link_of_number((int64_t)next)),
                               error));
    return etcd_link_excuse(&move->link, ETCD_REFUSAL_COMPACTED, error) ? ADVICE_NONE
                                                                        : ADVICE_COMPACT;
}

static unsigned long long bump_of(const struct move *move)
{
    return move->source.revision + MOVE_REVISIONS_AHEAD;
}

static void advise(const struct move *move, enum advice advice)
{
    if (advice == ADVICE_BUMP)
        (void)printf("warning: etcd's revisions are not above ours, and clients fail when "
                     "revisions go back; "
                     "before %s, save a snapshot of etcd, and restore it with `etcdutl snapshot "
                     "restore --bump-revision %llu --mark-compacted`\n",
                     move->is_dry ? "the export" : "you start the clients", bump_of(move));
    else if (advice == ADVICE_COMPACT)
        (void)printf("a watcher that resumes in etcd would miss changes; before you start the "
                     "clients, run `etcdctl compact %llu`\n",
                     (unsigned long long)move->target.revision);
    if (advice == ADVICE_BUMP && !move->is_dry)
        (void)puts("each key then still has a lower revision than it had here; if clients use them "
                   "as fencing tokens, raise a new etcd first, and export again");
}

static int64_t shortest_ttl_s(const struct move_snapshot *source)
{
    int64_t ttl_s = 0;

    for (size_t i = 0; i < source->n_leases; i++)
        if (i == 0 || source->leases[i].ttl_s < ttl_s)
            ttl_s = source->leases[i].ttl_s;
    return ttl_s;
}

static void report(const struct move *move, enum advice advice)
{
    json_t *json = move_report(move);

    if (json != nullptr) {
        json_set_u64(json, "bump_revision", advice == ADVICE_BUMP ? bump_of(move) : 0);
        json_set_u64(json, "compact_revision",
                     advice == ADVICE_COMPACT ? move->target.revision : 0);
        output_json(json);
        json_decref(json);
        return;
    }
    if (!move->is_dry)
        (void)printf("both sides are equal, and etcd is at revision %llu\n",
                     (unsigned long long)move->target.revision);
    if (move->source.n_leases > 0)
        (void)printf("each lease %s its full TTL in etcd; the shortest has %lld s\n",
                     move->is_dry ? "will begin" : "has just begun",
                     (long long)shortest_ttl_s(&move->source));
    advise(move, advice);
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
    check_is_finished(move);
    etcd_write_check(move);
    const enum advice advice = find_advice(move, error);
    if (error->err != APM_OK)
        return;
    if (move->obstacles.err != APM_OK) {
        move_progress_clear();
        if (move->is_dry && !say_is_json(move->invocation))
            advise(move, advice);
    } else if (move->is_dry ||
               (move_copy(move, error) == APM_OK && etcd_write_finish(move, error) == APM_OK)) {
        report(move, advice);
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
