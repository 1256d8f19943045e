/* LEAP 1 to LEAP 3: which block makes the tokens leap.
 *
 * A validator that starts cannot tell whether its disk is an older copy. It is "cold" until it
 * learns that others have kept running, or that the tokens have leapt since its start. */
#include "services/consensus/core/core_state.h"

#include "common/pure/governance/rules.h"

/* An honest leader's clock may be so far behind ours (CLOCK 3). */
constexpr unsigned CLOCKS_AGREE_MS = 1000;

static bool has_leaps(const struct core *core)
{
    return core->config.set.rules >= RULES_TOKEN_LEAPS;
}

/* More than f, so that an honest validator is among them. */
static bool are_credible(const struct core *core, uint32_t n)
{
    return n > core->config.set.n - quorum_size(core->config.set.n);
}

/* The start is dated by the present clock, so a step of the clock does not matter. */
static bool is_after_start(const struct core *core, const struct wire_header *header)
{
    const uint64_t uptime_ms = core->now_ms - core->started_ms;

    return header->time_ms >= minus_u64(core->wall_ms, uptime_ms + CLOCKS_AGREE_MS);
}

static bool is_timely_leap(const struct core *core, const struct wire_header *header)
{
    return header_leaps(header) && (!core->is_cold || is_after_start(core, header));
}

/* Is this block, or an ancestor that is not committed yet, such a leap? */
static bool has_open_leap(struct core *core, const struct hash *id)
{
    const struct block *block = chain_find(core, id);

    for (uint32_t n = 0; block != nullptr && n < CHAIN_WINDOW; n++) {
        if (is_timely_leap(core, &block->header))
            return true;
        block = chain_find(core, &block->header.parent);
    }
    return false;
}

/* How many validators, this one included, have said so and were heard since `since_ms`. A peer
 * that has not committed the last leap yet gives no reason for another. */
static uint32_t count(const struct core *core, enum warmth warmth, uint64_t since_ms)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < core->config.set.n; i++) {
        const struct peer *peer = &core->peers[i];
        if (i == core->config.self)
            n += core->is_cold == (warmth == PEER_COLD);
        else
            n += peer->warmth == warmth && peer->seen_ms >= since_ms &&
                 (warmth == PEER_WARM || peer->committed_height >= core->leap_height);
    }
    return n;
}

void cold_start_init(struct core *core)
{
    const bool has_never_run =
        core->record.counter <= 1 && core->record.epoch == 1 && core->committed.height == 0;

    core->is_cold = !has_never_run;
}

bool cold_start_is_announced(const struct core *core)
{
    return core->is_cold && has_leaps(core);
}

void cold_start_on_heartbeat(struct core *core, uint32_t from, const struct wire_heartbeat *beat)
{
    core->peers[from].warmth = (beat->reply & HEARTBEAT_COLD) != 0 ? PEER_COLD : PEER_WARM;
    if (core->is_cold && are_credible(core, count(core, PEER_WARM, 0)))
        core->is_cold = false;
}

void cold_start_on_commit(struct core *core, const struct wire_header *header)
{
    if (header_leaps(header))
        core->leap_height = header->height;
    if ((header_leaps(header) || !has_leaps(core)) && is_after_start(core, header))
        core->is_cold = false;
}

enum leap_course cold_start_course(struct core *core, const struct hash *parent)
{
    const uint64_t since_ms = minus_u64(core->now_ms, 2 * core->config.round_timeout_ms);

    if (!has_leaps(core) || has_open_leap(core, parent))
        return LEAP_NONE;
    if (are_credible(core, count(core, PEER_COLD, since_ms)) &&
        !are_credible(core, count(core, PEER_WARM, since_ms)))
        return LEAP_DUE;
    return core->is_cold ? LEAP_UNKNOWN : LEAP_NONE;
}

bool cold_start_permits(struct core *core, const struct wire_header *header)
{
    if (!has_leaps(core))
        return true;
    if (core->is_cold)
        return is_timely_leap(core, header) || has_open_leap(core, &header->parent);
    return !header_leaps(header) || are_credible(core, count(core, PEER_COLD, 0));
}

bool cold_start_is_overtaken(struct core *core, const struct wire_header *header)
{
    return !is_timely_leap(core, header) && cold_start_course(core, &header->parent) == LEAP_DUE;
}
