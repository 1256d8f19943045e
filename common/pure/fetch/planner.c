#include "common/pure/fetch/planner.h"

constexpr unsigned WIDE_BLOCKS = 64;
constexpr unsigned NEAR_BLOCKS = 8;
/* After this long without a word, anti-entropy counts as absent. */
constexpr unsigned FED_MS = 1500;
/* How long a wide gap is left to anti-entropy at first: if it is there, and if it may be starting.
 */
constexpr unsigned BEGIN_MS = 2000;
constexpr unsigned APPEAR_MS = 700;
/* Fewer blocks are neither worth a shortcut, nor worth an operator's word if they only just came.
 */
constexpr unsigned MANY_BLOCKS = 10000;
/* How long a node waits for blocks from a peer that seems to have them, and from one that is away.
 */
constexpr unsigned HOLDER_MS = 60000;
constexpr unsigned UNHEARD_MS = 10000;

const struct sources_limits planner_serial_limits = {
    .per_peer = 1, .in_all = 1, .patience_min_ms = 1000, .patience_max_ms = 32000, .lost_ms = 2000};

const struct sources_limits planner_parallel_limits = {.per_peer = 3,
                                                       .in_all = 12,
                                                       .patience_min_ms = 300,
                                                       .patience_max_ms = 4000,
                                                       .lost_ms = 4000,
                                                       .asks_silent = true};

const struct sources_limits planner_piece_limits = {.per_peer = 2,
                                                    .at_least = 2,
                                                    .in_all = 12,
                                                    .patience_min_ms = 500,
                                                    .patience_max_ms = 120000,
                                                    .lost_ms = 10000};

bool planner_is_wide(uint64_t committed, uint64_t tip)
{
    return tip > committed + WIDE_BLOCKS;
}

bool planner_is_near(uint64_t committed, uint64_t tip)
{
    return tip <= committed + NEAR_BLOCKS;
}

/* ---- by a state ---- */

static bool is_expired(const struct keeping *keeping)
{
    return !keeping->is_all && keeping->retention_ms != 0 &&
           keeping->age_ms >= keeping->retention_ms;
}

/* A retention by size is a limit, and promises no block. */
static bool keeps_stored_blocks(const struct keeping *keeping)
{
    if (keeping->n_blocks == 0 || (keeping->began_empty && keeping->n_blocks < MANY_BLOCKS))
        return false;
    return keeping->is_all || (keeping->retention_ms != 0 && !is_expired(keeping));
}

/* A node that wants the history takes it from the last peer that has it. Any other node only makes
 * sure that it is not following liars. */
static bool are_blocks_gone(const struct supply *supply, bool wants_history)
{
    bool is_confirmed = supply->n_pruned > supply->n_faulty;

    if (is_confirmed && !wants_history)
        return true;
    if (supply->n_holders > 0)
        return is_confirmed && supply->stalled_ms >= HOLDER_MS;
    return supply->n_pruned > 0 && (supply->n_unheard == 0 || supply->stalled_ms >= UNHEARD_MS);
}

enum state_need planner_need(const struct position *position)
{
    const struct keeping *keeping = &position->keeping;
    bool is_kept = keeps_stored_blocks(keeping);

    if (position->is_state_allowed)
        return NEED_STATE;
    if (are_blocks_gone(&position->supply, keeping->is_all || is_kept))
        return is_kept ? NEED_CONSENT : NEED_STATE;
    return is_expired(keeping) && position->tip >= position->committed + MANY_BLOCKS
               ? NEED_SHORTCUT
               : NEED_NO_STATE;
}

uint64_t planner_state_height(const struct position *position)
{
    return planner_need(position) == NEED_SHORTCUT ? position->committed + MANY_BLOCKS
                                                   : position->wanted;
}

/* ---- by blocks ---- */

static bool is_recent(const struct position *position, uint64_t then_ms)
{
    return then_ms != 0 && position->now_ms < then_ms + FED_MS;
}

bool planner_wants_offers(const struct position *position)
{
    return position->has_asked && !position->is_line_slow;
}

/* A false tip costs at most BEGIN_MS. */
static bool is_fed(const struct position *position)
{
    uint64_t wait_ms = is_recent(position, position->polled_ms) ? BEGIN_MS : APPEAR_MS;

    if (planner_wants_offers(position) && planner_is_wide(position->committed, position->tip) &&
        position->supply.n_pruned == 0 && position->now_ms < position->started_ms + wait_ms)
        return true;
    return position->is_offer_held || is_recent(position, position->fed_ms);
}

static bool takes_new_blocks(const struct position *position)
{
    return !position->is_busy && !is_fed(position);
}

/* Consensus always fetches the bundles that execution waits for: offers do not bring them, and a
 * busy node stays busy without them. It also asks for the first range itself, to learn whether the
 * peers have pruned, and how fast the line is. */
enum way planner_way(const struct position *position)
{
    if (position->is_state_chosen)
        return WAY_STATE;
    if (takes_new_blocks(position) || position->wanted <= position->committed)
        return WAY_BLOCKS;
    if (position->is_busy)
        return WAY_PAUSE;
    return position->has_asked ? WAY_OFFERS : WAY_BLOCKS;
}

uint64_t planner_n_blocks(const struct position *position)
{
    uint64_t n_committed = position->committed + 1 - position->wanted;

    if (takes_new_blocks(position) || n_committed > RANGE_ASKED)
        return RANGE_ASKED;
    return n_committed > 0 ? n_committed : 1;
}

uint64_t planner_next_height(const struct position *position, const struct wire_range *range,
                             uint64_t asked_ms)
{
    uint64_t next = range->from_height + range->blocks.n;
    bool is_quick = position->now_ms < asked_ms + RANGE_QUICK_MS;
    bool is_full =
        range->blocks.n == RANGE_ASKED || range->blocks.raw.size >= RANGE_ANSWER_READ_MAX / 2;

    return is_quick && is_full && next <= range->tip_height && takes_new_blocks(position) ? next
                                                                                          : 0;
}
