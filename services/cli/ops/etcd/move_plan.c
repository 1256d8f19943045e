#include "services/cli/ops/etcd/move_plan.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

static bool has_same_contents(struct move_step pair, const struct move_rules *rules)
{
    return pair.key != nullptr && pair.copy->flaw == MOVE_NO_FLAW &&
           hash_eq(&pair.key->digest, &pair.copy->digest) &&
           (pair.copy->lease == pair.key->lease ||
            (rules->attaches_leases && pair.copy->lease == 0));
}

/* Each step of a move also writes its mark, so a key that is newer than the mark is somebody
 * else's. Such a key does no harm if it equals the source's. */
static void judge_copy(struct move_plan *plan, struct move_step pair,
                       const struct move_snapshot *target, const struct move_rules *rules)
{
    const bool is_same = has_same_contents(pair, rules);

    plan->n_different += !is_same;
    if (plan->is_marked && (is_same || pair.copy->modified <= target->mark.modified))
        return;
    if (plan->n_foreign++ == 0)
        plan->foreign = pair.copy->name;
}

static void add_delete(struct move_plan *plan, const struct move_key *copy)
{
    plan->steps[plan->n_steps++] = (struct move_step){.copy = copy};
    plan->n_deletes++;
}

/* Returns each key of the source with its copy, and plans to delete the target's other keys. */
static struct move_step *pair_keys(struct move_plan *plan, const struct move_snapshot *source,
                                   const struct move_snapshot *target,
                                   const struct move_rules *rules)
{
    struct move_step *pairs = mem_new(source->n_keys + 1, sizeof(*pairs));
    size_t at = 0;

    for (size_t i = 0; i < source->n_keys; i++)
        pairs[i].key = &source->keys[i];
    for (size_t i = 0; i < target->n_keys; i++) {
        const struct move_key *copy = &target->keys[i];
        while (at < source->n_keys && strcmp(source->keys[at].name, copy->name) < 0)
            at++;
        const bool has_original =
            at < source->n_keys && strcmp(source->keys[at].name, copy->name) == 0;
        if (has_original)
            pairs[at].copy = copy;
        else
            add_delete(plan, copy);
        judge_copy(plan, has_original ? pairs[at] : (struct move_step){.copy = copy}, target,
                   rules);
    }
    return pairs;
}

static int compare_ages(const void *one, const void *other)
{
    const struct move_key *a = ((const struct move_step *)one)->key,
                          *b = ((const struct move_step *)other)->key;
    const int order = u64_cmp(a->created, b->created);

    return order != 0 ? order : strcmp(a->name, b->name);
}

/* Copies may share a revision only if their originals do. */
static bool is_in_order(const struct move_step *pairs, size_t i)
{
    const struct move_key *key = pairs[i].key, *copy = pairs[i].copy;

    if (copy == nullptr || copy->created <= key->created)
        return false;
    return i == 0 || copy->created > pairs[i - 1].copy->created ||
           (copy->created == pairs[i - 1].copy->created &&
            key->created == pairs[i - 1].key->created);
}

static bool is_current(struct move_step pair, const struct move_rules *rules)
{
    return has_same_contents(pair, rules) && pair.copy->modified > pair.key->modified;
}

struct move_plan move_plan_of(const struct move_snapshot *source,
                              const struct move_snapshot *target, const struct move_rules *rules)
{
    struct move_plan plan = {
        .steps = mem_new(source->n_keys + target->n_keys + 1, sizeof(*plan.steps)),
        .is_marked = target->mark.modified != 0 && hash_eq(&target->mark.digest, &rules->mark)};
    struct move_step *pairs = pair_keys(&plan, source, target, rules);
    size_t n_ordered = 0;

    qsort(pairs, source->n_keys, sizeof(*pairs), compare_ages);
    while (n_ordered < source->n_keys && is_in_order(pairs, n_ordered))
        n_ordered++;
    /* Behind the first gap, every key has to be created again. */
    for (size_t i = n_ordered; i < source->n_keys; i++) {
        if (pairs[i].copy != nullptr)
            add_delete(&plan, pairs[i].copy);
        pairs[i].copy = nullptr;
    }
    for (size_t i = 0; i < source->n_keys; i++) {
        if (pairs[i].copy != nullptr && is_current(pairs[i], rules))
            plan.n_kept++;
        else
            plan.steps[plan.n_steps++] = pairs[i];
    }
    free(pairs);
    return plan;
}

void move_plan_release(struct move_plan *plan)
{
    free(plan->steps);
    *plan = (struct move_plan){0};
}
