/* Which validators still have the whole history. Only those that have pruned say anything. */
#include "services/consensus/pruning/pruner.h"

#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"

constexpr unsigned TELL_MS = 2000;
/* A validator that is heard, and has not spoken of a floor for so long, has none any more. */
constexpr unsigned FORGET_MS = 30000;

uint64_t keepers_deadline(const struct pruner *pruner)
{
    const bool has_news = store_floor(pruner->store)->height > 0 || pruner->told_floor > 0;

    return has_news ? pruner->told_ms + TELL_MS : CLOCK_NEVER;
}

void keepers_turn(struct pruner *pruner, uint64_t now_ms)
{
    const struct wire_pruned notice = {0, store_floor(pruner->store)->height, pruner->is_archived};

    if (now_ms < keepers_deadline(pruner))
        return;
    const struct missing_history missing = refill_missing(pruner);
    pruner->told_ms = now_ms;
    pruner->told_floor = notice.floor;
    metric_set(pruner->env->metrics, METRIC_history_missing,
               (double)(missing.last > 0 ? missing.last : missing.hole.last));
    metric_set(pruner->env->metrics, METRIC_ledger_floor, (double)notice.floor);
    for (uint32_t i = 0; i < pruner->roster->members->n; i++)
        if (i != pruner->roster->self && pruner->peers->watch.peers[i].rules >= RULES_PRUNING)
            peers_send(pruner->peers, i, WIRE_pruned, &notice);
}

static bool is_keeper(const struct pruner *pruner, uint32_t validator)
{
    const struct watched_peer *peer = &pruner->peers->watch.peers[validator];

    if (validator == pruner->roster->self)
        return store_floor(pruner->store)->height == 0 || pruner->is_archived;
    return peer->floor == 0 || peer->is_archived ||
           peers_seen_ms(pruner->peers, validator) > peer->floor_ms + FORGET_MS;
}

uint64_t keepers_of_history(const struct pruner *pruner)
{
    uint64_t keepers = 0;

    for (uint32_t i = 0; i < pruner->roster->members->n; i++)
        keepers |= (uint64_t)is_keeper(pruner, i) << i;
    return keepers;
}
