/* The time of a block: the one that a leader gives it, and whether a voter takes it (MODEL 4,
 * VOTE 6, CLOCK 5 and CLOCK 6). */
#include "services/consensus/core/core_state.h"

#include "common/pure/governance/rules.h"

constexpr unsigned ARRIVAL_AGE_MS = 2000;
constexpr unsigned ARRIVAL_DOUBLINGS_MAX = 4;
/* Between giving a block its time and sending it: the leader's write, and one that it waits for. */
constexpr unsigned WRITES_TO_PROPOSE = 2;

enum time_course block_time_course(const struct core *core, const struct tip *parent)
{
    if (core->config.set.rules < RULES_TIME || !hash_eq(&parent->block, &core->config.set.root))
        return TIME_RISES;
    if (core->executed_height < parent->height)
        return TIME_UNKNOWN;
    return core->is_rewinding ? TIME_REWINDS : TIME_RISES;
}

uint64_t block_time_next_ms(const struct core *core, const struct tip *parent)
{
    bool is_free =
        core->wall_ms > parent->time_ms || block_time_course(core, parent) == TIME_REWINDS;

    return is_free ? core->wall_ms : parent->time_ms + 1;
}

static uint64_t age_ms(const struct core *core, const struct block *block)
{
    return core->wall_ms > block->header.time_ms ? core->wall_ms - block->header.time_ms : 0;
}

void block_time_on_arrival(struct core *core, struct block *block)
{
    uint64_t bound_ms = (uint64_t)ARRIVAL_AGE_MS << core->n_age_doublings;
    uint64_t old_ms = age_ms(core, block);

    if (core->config.set.rules < RULES_TIME ||
        term_cmp(rank_term(block->header.rank), core->cur) != 0)
        return;
    if (old_ms <= bound_ms) {
        if (core->n_age_doublings > 0 && old_ms <= bound_ms / 4)
            core->n_age_doublings--;
        return;
    }
    uint64_t over_ms = old_ms - bound_ms;
    uint64_t due_ms = core->now_ms > over_ms ? core->now_ms - over_ms : 0;
    block->is_late = pacemaker_after_writes_ms(core, due_ms, WRITES_TO_PROPOSE) < core->now_ms;
    core->has_late_block |= block->is_late;
}

void block_time_on_term(struct core *core, enum note_reason reason)
{
    if (core->has_late_block && reason == REASON_TC &&
        core->n_age_doublings < ARRIVAL_DOUBLINGS_MAX)
        core->n_age_doublings++;
    core->has_late_block = false;
}

bool block_time_is_too_old(const struct core *core, const struct block *block)
{
    return block->is_late || age_ms(core, block) > core->config.time_behind_max_ms;
}

/* If the time is too far ahead of our clock, we wait. */
enum judgement block_time_judge(const struct core *core, const struct block *block,
                                const struct tip *parent)
{
    enum time_course course = block_time_course(core, parent);
    uint64_t time_ms = block->header.time_ms;
    bool is_forced = course == TIME_RISES && time_ms == parent->time_ms + 1;

    if (course == TIME_UNKNOWN)
        return JUDGE_WAIT;
    if (course == TIME_RISES && time_ms <= parent->time_ms)
        return JUDGE_REFUSE;
    if (time_ms > core->wall_ms + core->config.time_ahead_max_ms && !is_forced)
        return JUDGE_WAIT;
    return block_time_is_too_old(core, block) ? JUDGE_REFUSE : JUDGE_VOTE;
}
