#include "services/cli/ops/etcd/move_export.h"

#include "services/cli/ops/etcd/caller_read.h"
#include "services/cli/ops/etcd/etcd_read.h"
#include "services/cli/ops/etcd/etcd_write.h"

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

/* A dry run tells it as the next step, as that of an import does. */
static void check_revisions(struct move *move, const struct export_result *result)
{
    struct command_error found = {0};

    if (result->bump == 0 || move->request.is_dry)
        return;
    (void)command_fail(&found, APM_ERR_REJECTED,
                       "the caller is at revision %llu and etcd at %llu; clients fail when "
                       "revisions go back",
                       (unsigned long long)move->source.revision,
                       (unsigned long long)move->target.revision);
    command_hint(&found, EXPORT_RAISING, (unsigned long long)result->bump);
    move_add_obstacle(move, &found);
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

enum apm_err move_export(struct move *move, struct export_result *ret_result,
                         struct command_error *ret_error)
{
    move->way = &way;
    if (move_survey(move, ret_error) != APM_OK)
        return ret_error->err;
    *ret_result = (struct export_result){.bump = move->target.revision < move->source.revision
                                                     ? move->source.revision + MOVE_REVISIONS_AHEAD
                                                     : 0};
    check_is_finished(move);
    etcd_write_check(move);
    check_revisions(move, ret_result);
    if (ret_result->bump == 0 && move->obstacles.err == APM_OK)
        ret_result->compacted = etcd_write_find_compaction(move, ret_error);
    if (move->obstacles.err == APM_OK && ret_error->err == APM_OK && !move->request.is_dry &&
        move_copy(move, ret_error) == APM_OK)
        ret_error->err = etcd_write_finish(move, &ret_result->left_ms, ret_error);
    move_hint_to_continue(ret_error);
    move_progress_clear();
    return ret_error->err;
}
