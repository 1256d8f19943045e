/* TIMER 9: how long a leader lets requests wait before it proposes, and when that costs its office.
 */
#include "services/consensus/core/core_state.h"

/* In round timeouts. One block adds at most one to its leader's score. */
constexpr unsigned SCORE_TO_SUSPECT = 2;
constexpr unsigned SCORE_TO_JOIN = 4;
constexpr unsigned SCORE_TO_COMPLAIN = 5;
constexpr unsigned REST_FIRST = 31;
constexpr unsigned REST_DOUBLINGS_MAX = 4;

static uint64_t rounds_ms(const struct core *core, uint64_t n)
{
    return n * core->config.round_timeout_ms;
}

static uint64_t rest_ms(const struct core *core)
{
    return rounds_ms(core, REST_FIRST << core->delay.n_doublings);
}

static bool is_suspect(const struct core *core, uint32_t leader)
{
    return core->delay.scores_ms[leader] >= rounds_ms(core, SCORE_TO_SUSPECT);
}

static uint64_t early_offer_ms(const struct core *core)
{
    return core->config.heartbeat_ms / 8;
}

/* The f-th longest round trip to the other followers. Beside a faulty leader there are fewer than f
 * liars, so they cannot lengthen it. */
static uint64_t usual_rtt_ms(const struct core *core)
{
    const uint64_t *rtts_ms = core->delay.rtts_ms;
    uint32_t n = core->config.set.n;
    uint64_t taken = UINT64_C(1) << core->config.self | UINT64_C(1) << core->leader, found_ms = 0;

    for (uint32_t k = 0; k < faulty_max(n); k++) {
        uint32_t longest = n;
        for (uint32_t i = 0; i < n; i++)
            if ((taken >> i & 1) == 0 && (longest == n || rtts_ms[i] > rtts_ms[longest]))
                longest = i;
        taken |= UINT64_C(1) << longest;
        found_ms = rtts_ms[longest];
    }
    return found_ms;
}

/* Two round trips bring an offered bundle to the leader and its block back, and one is for the
 * differences between links. An empty block may be under way, which takes four writes. */
static uint64_t allowance_ms(const struct core *core)
{
    return core->config.heartbeat_ms / 2 + 3 * usual_rtt_ms(core) + 4 * core->write_ms;
}

static bool judges_leader(const struct core *core)
{
    return faulty_max(core->config.set.n) > 0 && core->leader != core->config.self &&
           core_may_sign(core);
}

/* The leader may be executing what this validator still executes. */
static bool is_leaders_turn(const struct core *core)
{
    if (!core->any_pending || core->executed_height < core->committed.height ||
        !judges_leader(core))
        return false;
    for (uint32_t i = 0; i < CHAIN_WINDOW; i++) {
        const struct block *block = &core->blocks[i];
        if (block->is_used && !block->is_empty && !block->is_refused &&
            hash_eq(&block->header.parent, &core->record.high_qc.block) &&
            term_cmp(rank_term(block->header.rank), core->cur) == 0)
            return false;
    }
    return true;
}

void leader_delay_watch(struct core *core)
{
    struct leader_delay *delay = &core->delay;

    if (delay->since_ms != 0)
        delay->waited_ms += core->now_ms - delay->since_ms;
    delay->since_ms = is_leaders_turn(core) ? core->now_ms : 0;
}

void leader_delay_on_block(struct core *core, const struct block *block)
{
    struct leader_delay *delay = &core->delay;
    uint64_t *score_ms = &delay->scores_ms[core->leader], waited_ms = delay->waited_ms;

    delay->waited_ms = 0;
    if (!judges_leader(core))
        return;
    uint64_t allowed_ms = allowance_ms(core) + (block->is_full ? core->config.heartbeat_ms / 2 : 0);
    if (waited_ms <= allowed_ms)
        *score_ms -= *score_ms < allowed_ms / 4 ? *score_ms : allowed_ms / 4;
    else if (*score_ms < rounds_ms(core, SCORE_TO_COMPLAIN))
        *score_ms += waited_ms < rounds_ms(core, 1) ? waited_ms : rounds_ms(core, 1);
}

void leader_delay_on_term(struct core *core, enum note_reason reason, uint32_t last_leader)
{
    struct leader_delay *delay = &core->delay;

    if (last_leader != core->leader)
        delay->waited_ms = delay->since_ms = 0;
    if (reason != REASON_TC)
        return;
    if (core->now_ms >= delay->quiet_until_ms + 4 * rest_ms(core) || delay->quiet_until_ms == 0)
        delay->n_doublings = 0;
    else if (is_suspect(core, last_leader) && delay->n_doublings < REST_DOUBLINGS_MAX)
        delay->n_doublings++;
    delay->quiet_until_ms = core->now_ms + rest_ms(core);
    memset(delay->scores_ms, 0, sizeof(delay->scores_ms));
}

static bool has_another_timed_out(const struct core *core)
{
    for (uint32_t i = 0; i < core->config.set.n; i++)
        if (core->signed_by[i].has_timeout && core->signed_by[i].timeout.term >= core->cur.term)
            return true;
    return false;
}

bool leader_delay_complains(struct core *core)
{
    struct leader_delay *delay = &core->delay;
    uint64_t score_ms = delay->scores_ms[core->leader];

    if (score_ms < rounds_ms(core, SCORE_TO_JOIN) || core->now_ms < delay->quiet_until_ms)
        return false;
    bool begins =
        score_ms >= rounds_ms(core, SCORE_TO_COMPLAIN) && core->now_ms >= delay->alone_after_ms;
    if (!begins && !has_another_timed_out(core))
        return false;
    delay->alone_after_ms = core->now_ms + rest_ms(core);
    /* If the leader stays, another complaint needs new delays. An idle cluster has none. */
    delay->scores_ms[core->leader] = rounds_ms(core, SCORE_TO_SUSPECT);
    return true;
}

uint64_t core_offer_after_ms(const struct core *core)
{
    return is_suspect(core, core->leader) ? early_offer_ms(core)
                                          : core->config.stall_timeout_ms / 2;
}
