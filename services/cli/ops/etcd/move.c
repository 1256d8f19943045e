#include "services/cli/ops/etcd/move.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/pure/etcd/etcd_name.h"
#include "services/cli/ops/gateway/caller_folder.h"

/* A plan is written, and the next ones repair what arrived out of order. */
constexpr unsigned ROUNDS_MAX = 3;
constexpr unsigned FLAWS_SHOWN_MAX = 10;
#define MARK_TAG "apm2/etcd-move/1"

static const char *source_name(const struct move *move)
{
    return move->way->is_import ? "etcd" : "the caller";
}

static const char *target_name(const struct move *move)
{
    return move->way->is_import ? "the caller" : "etcd";
}

/* ---- obstacles ---- */

void move_add_obstacle(struct move *move, struct command_error *found)
{
    struct command_error *all = &move->obstacles;

    if (found->err != APM_OK && all->err == APM_OK) {
        *all = *found;
    } else if (found->err != APM_OK) {
        if (all->causes == nullptr)
            all->causes = json_array();
        (void)json_array_append_new(
            all->causes, json_sprintf("also: %s%s%s", found->message,
                                      found->hint[0] != 0 ? MOVE_HINT_LEAD : "", found->hint));
    }
    *found = (struct command_error){0};
}

static const struct {
    enum apm_err err;
    const char *what, *hint;
} flaws[MOVE_FLAWS] = {
    [MOVE_LONG_NAME] = {APM_ERR_TOO_LARGE, "a name of more than 1792 characters",
                        "delete it, or leave it out with --prefix"},
    [MOVE_LARGE_VALUE] = {APM_ERR_TOO_LARGE, "a value of more than 1.5 MiB",
                          "make it smaller, or leave it out with --prefix"},
    [MOVE_FOREIGN_LEASE] = {APM_ERR_REJECTED,
                            "a lease that was not granted through etcd's API, and would never end "
                            "in etcd",
                            "release that lease, or leave the key out with --prefix"},
    [MOVE_SAME_KEY] = {APM_ERR_REJECTED, "two objects, of which one was not written as a key",
                       "delete one of them: apm2 object delete"},
};

static void check_flaw(struct move *move, enum move_flaw flaw)
{
    struct command_error found = {0};
    size_t n = 0;

    for (size_t i = 0; i < move->source.n_keys; i++) {
        const struct move_key *key = &move->source.keys[i];
        if (key->flaw != flaw || n++ >= FLAWS_SHOWN_MAX)
            continue;
        (void)command_fail(&found, flaws[flaw].err, "the key %.200s has %s",
                           move_key_text(move, key->name), flaws[flaw].what);
        command_hint(&found, "%-s", flaws[flaw].hint);
        move_add_obstacle(move, &found);
    }
    if (n > FLAWS_SHOWN_MAX)
        (void)command_fail(&found, flaws[flaw].err, "each of %zu more keys has %s",
                           n - FLAWS_SHOWN_MAX, flaws[flaw].what);
    move_add_obstacle(move, &found);
}

static enum apm_err check_foreign(const struct move *move, struct command_error *error)
{
    const struct move_plan *plan = &move->plan;

    if (plan->n_foreign == 0)
        return APM_OK;
    const char *key = move_key_text(move, plan->foreign);
    if (plan->is_marked)
        (void)command_fail(error, APM_ERR_REJECTED,
                           "%s holds an unfinished copy, but something else has written %zu keys "
                           "there since, such as %.200s",
                           target_name(move), plan->n_foreign, key);
    else
        (void)command_fail(error, APM_ERR_REJECTED,
                           "%s is not empty: it has %zu keys%s, such as %.200s%s",
                           target_name(move), plan->n_foreign,
                           move->scope.is_whole ? "" : " with these prefixes", key,
                           move->target.mark.modified != 0
                               ? ", and an unfinished copy of another source or other prefixes"
                               : "");
    if (!plan->is_marked && move->target.mark.modified != 0)
        command_hint(error, "to finish that copy, repeat it with its own etcd and prefixes");
    else
        move->way->hint_to_empty(move, error);
    return error->err;
}

/* A lease with the same id and TTL is taken over, since it comes from an earlier move. */
static void check_lease_ids(const struct move *move, struct command_error *error)
{
    for (size_t i = 0; i < move->source.n_leases && error->err == APM_OK; i++) {
        const struct move_lease *lease = &move->source.leases[i],
                                *other = move_snapshot_lease(&move->target, lease->id);
        if (other == nullptr || other->ttl_s == lease->ttl_s || move->plan.is_marked)
            continue;
        (void)command_fail(
            error, APM_ERR_REJECTED, "%s has another lease with the id %llx, whose TTL is %lld s",
            target_name(move), (unsigned long long)lease->id, (long long)other->ttl_s);
        command_hint(error, "revoke one of the two with `etcdctl lease revoke`, or let it run out");
    }
}

static bool has_key_in(const struct move *move, const struct move_range *range)
{
    struct etcd_name room[2];
    const struct etcd_range names = etcd_range_of(move->prefix, span_of(range->from, range->size),
                                                  span_of(range->end, range->size), room);

    for (size_t i = 0; i < move->source.n_keys; i++)
        if (etcd_range_has(&names, move->source.keys[i].name))
            return true;
    return false;
}

/* After a mistyped prefix, a program would start without its data. */
static void check_prefixes(struct move *move)
{
    for (size_t i = 0; i < move->scope.n && !move->scope.is_whole; i++) {
        struct command_error found = {0};
        if (has_key_in(move, &move->scope.ranges[i]))
            continue;
        (void)command_fail(&found, APM_ERR_REJECTED, "no key in %s begins with '%.200s'",
                           source_name(move), move->scope.ranges[i].prefix);
        command_hint(&found, "correct that --prefix, or leave it out");
        move_add_obstacle(move, &found);
    }
}

/* ---- the survey ---- */

static enum apm_err open_caller(struct move *move, struct command_error *error)
{
    const struct move_request *request = &move->request;
    struct apm2_error_detail why;
    struct caller_folder folder;

    if (caller_folder_find(request->cluster, request->callers, &folder, error) != APM_OK ||
        caller_folder_read(&folder, request->caller, CALLER_IN_FORCE, &move->caller, error) !=
            APM_OK ||
        caller_folder_read_key(&folder, move->caller.name, &move->key, error) != APM_OK ||
        session_open(request->cluster, move->key, &move->reading, error) != APM_OK)
        return error->err;
    move->prefix = move->caller.grants.list[0].prefix;
    if (move->caller.grants.n > 1) {
        (void)command_fail(error, APM_ERR_USAGE,
                           "the caller %s has several prefixes, and a copy covers only one",
                           move->caller.name);
        command_hint(error, "copy each prefix with a caller that has no other: apm2 gateway add "
                            "NAME --prefix PREFIX");
        return error->err;
    }
    return apm2_session_set_namespace(move->reading->library, move->caller.space, &why)
               ? APM_OK
               : command_fail_detail(error, &why);
}

static void hash_word(struct hashing *hashing, const char *word)
{
    hashing_add(hashing, span_of(word, strlen(word) + 1));
}

/* Only the same keys of the same source may continue a move. */
static struct hash_text mark_of(const struct move *move)
{
    struct hashing hashing;

    hashing_start(&hashing, MARK_TAG);
    hash_word(&hashing, move->link.cluster_id);
    hash_word(&hashing, move->caller.space);
    hash_word(&hashing, move->prefix);
    for (size_t i = 0; i < move->scope.n; i++)
        hash_word(&hashing, move->scope.ranges[i].prefix);
    const struct hash hash = hashing_end(&hashing);
    return hash_to_text(&hash);
}

static enum apm_err make_plan(struct move *move, struct command_error *error)
{
    const struct move_snapshot none = {0};

    move_plan_release(&move->plan);
    move_snapshot_release(&move->target);
    if (move->way->read_target(move, move->n_rounds == 0 ? &move->source : &none, &move->target,
                               error) != APM_OK)
        return error->err;
    move->mark = mark_of(move);
    const struct move_rules rules = {.mark = hash_bytes(log_text(move->mark.text)),
                                     .attaches_leases = !move->way->is_import};
    move->plan = move_plan_of(&move->source, &move->target, &rules);
    return APM_OK;
}

enum apm_err move_survey(struct move *move, struct command_error *ret_error)
{
    const struct move_request *request = &move->request;
    struct command_error found = {0};

    /* libcurl would write the keys of the connection that carries etcd's password to that file. */
    (void)unsetenv("SSLKEYLOGFILE");

    move->progress = move_progress_begin();
    move->source.depth = move->request.is_dry ? MOVE_DIGESTS : MOVE_VALUES;
    move->target.depth = MOVE_DIGESTS;
    if (move_scope_parse(request->prefixes, &move->scope, ret_error) != APM_OK ||
        open_caller(move, ret_error) != APM_OK ||
        etcd_link_open(&request->tls, request->url, &move->link, ret_error) != APM_OK ||
        move->way->read_source(move, nullptr, &move->source, ret_error) != APM_OK ||
        make_plan(move, ret_error) != APM_OK)
        return ret_error->err;
    move->n_kept = move->plan.n_kept;
    (void)check_foreign(move, &found);
    move_add_obstacle(move, &found);
    for (enum move_flaw flaw = MOVE_NO_FLAW + 1; flaw < MOVE_FLAWS; flaw++)
        check_flaw(move, flaw);
    check_lease_ids(move, &found);
    move_add_obstacle(move, &found);
    check_prefixes(move);
    return APM_OK;
}

/* ---- the copy ---- */

static enum apm_err check_source(struct move *move, struct command_error *error)
{
    struct move_snapshot now = {.depth = MOVE_NAMES};
    const char *changed = nullptr;

    if (move->way->is_source_unchanged != nullptr && move->way->is_source_unchanged(move, error))
        return APM_OK;
    if (move->way->read_source(move, &move->source, &now, error) == APM_OK)
        changed = move_snapshot_find_change(&move->source, &now);
    if (changed != nullptr) {
        (void)command_fail(error, APM_ERR_REJECTED,
                           "the key %.200s has changed in %s during the %s",
                           move_key_text(move, changed), source_name(move),
                           move->way->is_import ? "import" : "export");
        command_hint(error,
                     "stop the program that writes it, and repeat the command, which then copies "
                     "what is missing%-s",
                     move->scope.is_whole ? "; to leave that program where it is, empty the target "
                                            "and name the other keys with --prefix"
                                          : "");
    }
    move_snapshot_release(&now);
    return error->err;
}

enum apm_err move_copy(struct move *move, struct command_error *ret_error)
{
    const size_t n_different = move->plan.n_different;

    if (tell_is_watched())
        tell_note("if this is interrupted, the same command continues the copy");
    while (move->plan.n_steps > 0 && move->n_rounds < ROUNDS_MAX &&
           move->plan.n_different <= n_different) {
        if (move->way->write(move, ret_error) != APM_OK)
            return ret_error->err;
        move->n_rounds++;
        if (make_plan(move, ret_error) != APM_OK || check_foreign(move, ret_error) != APM_OK)
            return ret_error->err;
    }
    if (move->plan.n_steps == 0)
        return check_source(move, ret_error);
    (void)command_fail(ret_error, APM_ERR_FAILED,
                       "the copy differs from what was read: something else writes to %s",
                       target_name(move));
    command_hint(ret_error, "stop it, and repeat the command, which discards what it has written");
    return ret_error->err;
}

void move_hint_to_continue(struct command_error *error)
{
    if (error->err != APM_OK && error->hint[0] == 0)
        command_hint(error, "repeat the command, which continues where this one has stopped");
}

/* ---- the end ---- */

void move_close(struct move *move, struct command_error *error)
{
    move_progress_clear();
    move_add_obstacle(move, error);
    move_plan_release(&move->plan);
    move_snapshot_release(&move->source);
    move_snapshot_release(&move->target);
    etcd_link_close(&move->link);
    apm2_key_close(&move->key);
    *error = move->obstacles;
}
