#include "services/libapm2/observe/restamp.h"

#include "common/pure/base/ids.h"

/* Each further try can only meet reports that came while the call was under way. */
constexpr unsigned WRITE_RESTAMPS_MAX = 8;
constexpr unsigned REMOVAL_RESTAMPS_MAX = 2;

static uint64_t stamp_of(const struct restamp_word *word)
{
    return max_u64(word->least_stamp, word->clock);
}

/* The highest stamp that f + 1 nodes reach, or all of them if they are fewer. */
static uint64_t vouched_stamp(const struct restamp_facts *facts)
{
    uint64_t highest = 0;

    for (uint32_t i = 0; i < facts->n; i++) {
        uint32_t n = 0;
        for (uint32_t k = 0; k < facts->n; k++)
            n += stamp_of(&facts->words[k]) >= stamp_of(&facts->words[i]);
        if (n >= facts->n_needed || n == facts->n)
            highest = max_u64(highest, stamp_of(&facts->words[i]));
    }
    return highest;
}

/* An earlier copy of a lone addition is harmless if the removal that covers it is real. In a larger
 * report, the removal need not cover the additions. */
static bool is_repeat_safe(const struct restamp_facts *facts)
{
    if (!facts->counts_repeats)
        return true;
    if (!facts->may_be_somewhere)
        return facts->n >= min_u64(facts->n_needed, facts->n_required);
    return facts->n_items == 1 && facts->n >= facts->n_needed;
}

enum restamp_move restamp_after_refusals(const struct restamp_facts *facts, uint64_t *ret_stamp)
{
    if (facts->n == 0)
        return RESTAMP_WAIT;
    if (facts->n_restamps >= WRITE_RESTAMPS_MAX || !is_repeat_safe(facts))
        return facts->n >= facts->n_needed ? RESTAMP_GIVE_UP : RESTAMP_WAIT;
    *ret_stamp = vouched_stamp(facts);
    return RESTAMP_SIGN;
}

/* One node's word is a reason to try again, because the others may not have the value yet. It moves
 * the stamp only as far as the nodes' clocks. */
uint64_t restamp_after_removal(const struct restamp_facts *facts)
{
    for (uint32_t i = 0; i < facts->n && facts->n_restamps < REMOVAL_RESTAMPS_MAX; i++)
        if (facts->words[i].least_stamp != 0)
            return vouched_stamp(facts);
    return 0;
}
