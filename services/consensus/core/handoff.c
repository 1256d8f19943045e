/* Handing leadership on (TIMER 5, TIMER 6, TIMER 7): to the validator that an operator asked for,
 * to anyone before a stop, and to ourselves, so that validators that timed out can take part again.
 */
#include "services/consensus/core/core_state.h"

/* ---- to ourselves ---- */

/* A validator that timed out in our term signs nothing before the next one begins. A Timeout for
 * a term that no honest validator can have asked for tells us nothing. */
static bool is_muted(const struct core *core, uint32_t peer)
{
    const struct signed_by *by = &core->signed_by[peer];

    return peer != core->config.self && by->has_timeout && by->timeout.term >= core->cur.term &&
           by->timeout.term <= core->cur.term + core->config.set.n;
}

static uint32_t count_muted(const struct core *core)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < core->config.set.n; i++)
        n += is_muted(core, i);
    return n;
}

static uint64_t mute_patience_ms(const struct core *core)
{
    return 2 * core->config.round_timeout_ms;
}

bool handoff_is_hopeless(const struct core *core)
{
    uint64_t patience_ms = mute_patience_ms(core);
    uint32_t n = 1;

    if (core->leader != core->config.self || core->muted_since_ms == 0 ||
        core->now_ms < core->muted_since_ms + patience_ms)
        return false;
    for (uint32_t i = 0; i < core->config.set.n; i++)
        n += i != core->config.self && !is_muted(core, i) &&
             core->now_ms < core->peers[i].seen_ms + patience_ms;
    return n < quorum_size(core->config.set.n);
}

/* TIMER 5: 1 to f timed-out validators can take part again when we hand off to ourselves. If one
 * times out again and again, the pause doubles each time; otherwise an idle chain would grow for
 * ever. */
static void wake_the_muted(struct core *core)
{
    uint64_t patience_ms = mute_patience_ms(core);
    uint32_t n = count_muted(core);

    if (n == 0 || n > faulty_max(core->config.set.n)) {
        core->muted_since_ms = 0;
        return;
    }
    if (core->muted_since_ms == 0)
        core->muted_since_ms = core->now_ms;
    if (core->now_ms < core->muted_since_ms + patience_ms || core->now_ms < core->wake_ms)
        return;
    bool is_again = core->now_ms < core->wake_ms + 2 * core->wake_rest_ms;
    core->wake_rest_ms = is_again ? 2 * core->wake_rest_ms : 5 * patience_ms;
    core->wake_ms = core->now_ms + core->wake_rest_ms;
    core->handoff_to = core->config.self;
}

/* ---- to others ---- */

/* Blocks behind the tip at which a validator can still take over at once. */
constexpr unsigned TAKEOVER_BLOCKS = 4;
/* A transfer that nobody could take over is dropped after this many round timeouts. */
constexpr unsigned TRANSFER_ROUND_TIMEOUTS = 5;
/* For this many round timeouts a validator is not handed the office again at a peer's request.
 * Otherwise a validator that always asks would lead for ever. Each time that no request was served
 * in between, it is twice as long: a few empty blocks come with every handoff, and an idle chain
 * would grow for ever. */
constexpr unsigned HANDED_ROUND_TIMEOUTS = 30;
constexpr unsigned HANDED_DOUBLINGS_MAX = 6;

/* Under load many blocks pass between two heartbeats; votes show how far a peer is. */
static bool is_near(const struct core *core, uint32_t peer)
{
    const struct signed_by *by = &core->signed_by[peer];
    struct rank tip = core->committed.rank;

    if (core->peers[peer].committed_height + TAKEOVER_BLOCKS >= core->committed.height)
        return true;
    return by->has_vote && (rank_cmp(by->vote.rank, tip) >= 0 ||
                            (term_cmp(rank_term(by->vote.rank), rank_term(tip)) == 0 &&
                             by->vote.rank.seq + TAKEOVER_BLOCKS >= tip.seq));
}

static bool can_take_over(const struct core *core, uint32_t peer)
{
    uint64_t seen_ms = core->peers[peer].seen_ms;

    return peer != core->config.self && seen_ms != 0 &&
           core->now_ms < seen_ms + core->config.round_timeout_ms && is_near(core, peer);
}

/* The validator that was asked for, or the next one that can take over; VALIDATOR_NONE: not now. */
static uint32_t successor(const struct core *core)
{
    if (core->transfer.to != VALIDATOR_NONE)
        return can_take_over(core, core->transfer.to) ? core->transfer.to : VALIDATOR_NONE;
    for (uint32_t i = 1; i < core->config.set.n; i++) {
        uint32_t peer = (core->config.self + i) % core->config.set.n;
        if (can_take_over(core, peer))
            return peer;
    }
    return VALIDATOR_NONE;
}

void handoff_begin_transfer(struct core *core, uint32_t to)
{
    if (core->leader != core->config.self)
        return;
    core->transfer.to = to;
    core->transfer.until_ms =
        core->now_ms + TRANSFER_ROUND_TIMEOUTS * core->config.round_timeout_ms;
}

uint64_t handoff_rests_until_ms(const struct core *core, uint32_t peer)
{
    const struct peer *handed = &core->peers[peer];
    uint64_t rest_ms = HANDED_ROUND_TIMEOUTS * core->config.round_timeout_ms;

    return handed->handed_ms == 0 ? 0 : handed->handed_ms + (rest_ms << handed->n_in_vain);
}

static bool was_handed_lately(const struct core *core, uint32_t peer)
{
    return core->now_ms < handoff_rests_until_ms(core, peer);
}

void handoff_on_transfer(struct core *core, uint32_t to)
{
    if (to >= core->config.set.n) /* anyone */
        for (uint32_t i = 0; i < core->config.set.n && to >= core->config.set.n; i++)
            if (can_take_over(core, i) && !was_handed_lately(core, i))
                to = i;
    if (to < core->config.set.n && !was_handed_lately(core, to))
        handoff_begin_transfer(core, to);
}

void handoff_try(struct core *core)
{
    wake_the_muted(core);
    if (core->is_draining && core->handoff_to == VALIDATOR_NONE)
        handoff_begin_transfer(core, VALIDATOR_NONE);
    if (core->now_ms >= core->transfer.until_ms || core->handoff_to != VALIDATOR_NONE)
        return;
    uint32_t to = successor(core);
    if (to != VALIDATOR_NONE)
        core->handoff_to = to;
}

/* Terms in a row that began by a handoff while the same request waited (TIMER 6). With one more,
 * faulty leaders could always choose one another as successors. Where nothing waits an operator
 * needs a few, and only the growth of the chain is bounded. */
constexpr unsigned WAITING_HANDOFFS_MAX = 1;
constexpr unsigned IDLE_HANDOFFS_MAX = 8;

bool handoff_is_abused(const struct core *core)
{
    return core->idle_handoffs > (core->any_pending ? WAITING_HANDOFFS_MAX : IDLE_HANDOFFS_MAX);
}

/* Only who did not lead before: handing the office to oneself is for those who timed out. */
static void note_handed(struct core *core, struct peer *peer, bool has_led)
{
    bool has_served = peer->handed_ms == 0 || core->filled_ms[0] > peer->handed_ms;

    if (has_served)
        peer->n_in_vain = 0;
    else if (!has_led && peer->n_in_vain < HANDED_DOUBLINGS_MAX)
        peer->n_in_vain++;
    peer->handed_ms = core->now_ms;
}

void handoff_entered(struct core *core, enum note_reason reason, uint32_t last_leader)
{
    if (reason != REASON_HANDOFF) {
        core->idle_handoffs = 0;
        return;
    }
    /* Once is enough: leaders that all drain would hand the office round without end. */
    if (last_leader == core->config.self && core->leader != last_leader)
        core->is_draining = false;
    core->idle_handoffs++;
    note_handed(core, &core->peers[core->leader], core->leader == last_leader);
}
