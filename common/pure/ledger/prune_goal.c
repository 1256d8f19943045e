#include "common/pure/ledger/prune_goal.h"

#include "common/pure/base/limits.h"

struct prune_goal prune_goal_of(const struct prune_facts *facts)
{
    struct prune_goal goal = {.height = UINT64_MAX};

    for (enum prune_limit limit = 0; limit < PRUNE_LIMITS; limit++) {
        uint64_t height = facts->allowed[limit] < facts->tip ? facts->allowed[limit] : facts->tip;
        if (height < facts->floor)
            height = facts->floor;
        if (height < goal.height)
            goal = (struct prune_goal){.height = height, .limit = limit};
    }
    if (goal.height == facts->floor)
        return goal;
    /* Where another limit binds, the ledger is overdue for ever, so the blocks are counted. */
    bool is_worthwhile = goal.limit == PRUNE_BY_RETENTION ||
                         goal.height - facts->floor >= (facts->tip - goal.height) / PRUNE_SLACK;
    goal.is_due = facts->is_eager || (facts->is_overdue && is_worthwhile);
    return goal;
}

bool prune_rule_keeps_floor(const struct prune_rule *rule, const struct floor_facts *facts)
{
    const uint64_t age_ms =
        rule->now_ms > facts->floor_time_ms ? rule->now_ms - facts->floor_time_ms : 0;

    if (facts->floor == 0)
        return false;
    if (age_ms < rule->min_age_ms || facts->floor + rule->min_blocks > facts->tip)
        return true;
    if (rule->keep_bytes > 0)
        return !rule->is_size_reached &&
               facts->kept_bytes < rule->keep_bytes - rule->keep_bytes / PRUNE_SLACK;
    return rule->keep_ms == 0 || age_ms < rule->keep_ms;
}

uint64_t prune_rule_share(const struct prune_rule *rule, const struct floor_facts *facts,
                          uint64_t n_quarters)
{
    if (facts->tip <= facts->floor)
        return facts->floor;
    const uint64_t n_stored = facts->tip - facts->floor;
    const uint64_t n_fitting = rule->keep_bytes / (facts->kept_bytes / n_stored + 1);
    uint64_t n_kept =
        (n_fitting > rule->min_blocks ? n_fitting : rule->min_blocks) / 4 * n_quarters;

    if (n_kept < CHAIN_WINDOW)
        n_kept = CHAIN_WINDOW;
    return n_kept < n_stored ? facts->tip - n_kept : facts->floor;
}
