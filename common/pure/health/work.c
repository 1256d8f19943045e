#include "common/pure/health/work.h"

#include "common/pure/cert/cert.h"

constexpr unsigned PROBE_PERIOD_LEAST_MS = 2000;
constexpr unsigned IDLE_PERIODS = 3;

/* More than a node may lack for a moment (CHAIN_WINDOW). */
constexpr unsigned UNVOTED_BLOCKS = 50;

/* If nothing was decided for this long, missed votes no longer say anything. */
constexpr unsigned UNVOTED_MEMORY_MS = 60000;

uint64_t work_silence_ms(uint64_t round_timeout_ms)
{
    return 2 * round_timeout_ms;
}

uint64_t work_probe_period_ms(uint64_t round_timeout_ms)
{
    return max_u64(2 * round_timeout_ms, PROBE_PERIOD_LEAST_MS);
}

uint64_t work_idle_ms(uint64_t round_timeout_ms)
{
    return IDLE_PERIODS * work_probe_period_ms(round_timeout_ms);
}

/* ---- each validator by itself ---- */

bool work_is_voting(const struct validator_facts *validator, uint64_t committed_ms,
                    uint64_t idle_ms)
{
    return validator->is_ignored || validator->n_unvoted < UNVOTED_BLOCKS ||
           validator->vote_age_ms < idle_ms || committed_ms > UNVOTED_MEMORY_MS;
}

/* Two machines with one key contradict each other, so only their signatures count. */
static bool is_able(const struct facts *facts, const struct validator_facts *it)
{
    const bool says_so = (it->duty == DUTY_WORKS || it->duty == DUTY_HEARS_FEW) && !it->is_behind;

    return (says_so || it->is_double) && it->work_age_ms < facts->idle_ms &&
           work_is_voting(it, facts->committed_ms, facts->idle_ms);
}

int64_t work_middle_clock_ms(const struct facts *facts)
{
    int64_t sorted[VALIDATORS_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        if (i != facts->self && !it->is_clock_known)
            continue;
        int64_t ahead_ms = i == facts->self ? 0 : it->clock_ahead_ms;
        uint32_t at = n++;
        for (; at > 0 && sorted[at - 1] > ahead_ms; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = ahead_ms;
    }
    return n < 3 ? 0 : sorted[n / 2];
}

/* They refuse the next blocks, or will after a restart. An idle cluster has no votes to show it. */
static uint64_t find_wrong_clocks(const struct facts *facts)
{
    const int64_t middle_ms = work_middle_clock_ms(facts);
    uint64_t wrong = 0;

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        const int64_t ahead_ms = (i == facts->self ? 0 : it->clock_ahead_ms) - middle_ms;
        if ((i == facts->self || it->is_clock_known) &&
            (ahead_ms >= CLOCK_CRITICAL_MS || ahead_ms <= -CLOCK_CRITICAL_MS))
            wrong |= bit_u64(i);
    }
    return wrong;
}

/* An overdue probe may hide that the validator has lost a link or its disk since the last one. */
static bool is_steady(const struct facts *facts, const struct validator_facts *it)
{
    return !it->is_late && !it->is_double && it->n_flaps == 0 && !it->line.is_narrow &&
           it->work_age_ms < facts->idle_ms - facts->idle_ms / IDLE_PERIODS;
}

/* ---- leaders and their quorums ---- */

static uint64_t hears_of(const struct facts *facts, const struct work *work, uint32_t i)
{
    const struct validator_facts *it = &facts->validators[i];

    if (it->is_double)
        return UINT64_MAX;
    return (i == facts->self ? work->heard : it->hears) | bit_u64(i);
}

static void find_links(const struct facts *facts, struct work *work)
{
    for (uint32_t a = 0; a < facts->n; a++)
        for (uint32_t b = 0; b < facts->n; b++)
            if ((work->able >> a & work->able >> b & hears_of(facts, work, a) >> b &
                 hears_of(facts, work, b) >> a & 1) != 0)
                work->links[a] |= bit_u64(b);
}

/* Those among `voters` that one of them could lead to a decision; 0: none of them has a quorum. */
static uint64_t find_led(const struct facts *facts, const uint64_t *links, uint64_t voters)
{
    uint64_t led = 0;

    for (uint32_t leader = 0; leader < facts->n; leader++) {
        const uint64_t followers = links[leader] & voters;
        if ((voters & bit_u64(leader)) != 0 && count_bits(followers) >= quorum_size(facts->n))
            led |= followers;
    }
    return led;
}

/* Of groups of one size, that around this node is preferred. */
static uint64_t find_largest_group(const struct facts *facts, const struct work *work)
{
    uint64_t largest = facts->self < facts->n ? work->links[facts->self] : 0;

    for (uint32_t leader = 0; leader < facts->n; leader++)
        if (count_bits(work->links[leader]) > count_bits(largest))
            largest = work->links[leader];
    return largest;
}

/* The voters of a block that was just committed have worked, whatever else is known of them. That
 * proves nothing of one that has fallen silent since. */
static uint64_t find_proven(const struct facts *facts)
{
    uint64_t proven = 0;

    for (uint32_t i = 0; i < facts->n && facts->committed_ms < facts->idle_ms; i++) {
        const uint64_t silent_ms = facts->validators[i].heard_age_ms;
        if (silent_ms < facts->silence_ms ||
            silent_ms >= facts->committed_ms + facts->silence_ms / 2)
            proven |= facts->last_voters & bit_u64(i);
    }
    return proven;
}

/* One validator with a quorum can decide, but a client believes a read only from f + 1 such ones.
 */
static bool can_serve(const struct facts *facts, const uint64_t *links, uint64_t voters)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < facts->n; i++)
        n += (voters & bit_u64(i)) != 0 && count_bits(links[i] & voters) >= quorum_size(facts->n);
    return n > faulty_max(facts->n);
}

/* A link that may lose long packets does for small blocks, but maintenance must not rely on it. */
static uint64_t find_spare(const struct facts *facts, const struct work *work)
{
    uint64_t sound_links[VALIDATORS_MAX], spare = 0;

    for (uint32_t a = 0; a < facts->n; a++) {
        sound_links[a] = work->links[a] & ~facts->validators[a].line.awaits_long;
        for (uint32_t b = 0; b < facts->n; b++)
            if ((facts->validators[b].line.awaits_long & bit_u64(a)) != 0)
                sound_links[a] &= ~bit_u64(b);
    }
    for (uint32_t i = 0; i < facts->n; i++)
        spare |= can_serve(facts, sound_links, work->steady & ~bit_u64(i)) ? bit_u64(i) : 0;
    return spare;
}

void work_judge(const struct facts *facts, struct work *ret_work)
{
    struct work work = {.heard = 0};

    for (uint32_t i = 0; i < facts->n; i++) {
        const struct validator_facts *it = &facts->validators[i];
        if (i == facts->self || it->heard_age_ms < facts->silence_ms)
            work.heard |= bit_u64(i);
        else if (!it->is_relayed)
            continue;
        work.present |= bit_u64(i);
        work.able |= is_able(facts, it) ? bit_u64(i) : 0;
        work.steady |= is_steady(facts, it) ? bit_u64(i) : 0;
    }
    find_links(facts, &work);
    work.counted = work.working = find_led(facts, work.links, work.able);
    if (work.working == 0) {
        const uint64_t proven = find_proven(facts);
        work.working = find_largest_group(facts, &work);
        work.counted = count_bits(proven) >= quorum_size(facts->n) ? proven : work.working;
    }
    work.steady &= work.working & ~find_wrong_clocks(facts);
    /* Only over a link of its own does this node learn of another's clock and lines. If it does not
     * work, its stop changes nothing. */
    if (facts->self < facts->n && (work.working & bit_u64(facts->self)) != 0)
        work.steady &= work.links[facts->self];
    work.spare = find_spare(facts, &work);
    *ret_work = work;
}
