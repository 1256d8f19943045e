#include "common/pure/fetch/block_fetch.h"

#include <string.h>

#include "common/pure/base/must.h"

static bool is_last_resort(const struct block_fetch *fetch)
{
    return fetch->role == BLOCK_FETCH_LAST_RESORT;
}

void block_fetch_init(struct block_fetch *fetch, const struct block_fetch_config *config)
{
    fetch->role = config->role;
    const struct sources_config sources = {is_last_resort(fetch) ? planner_serial_limits
                                                                 : planner_parallel_limits,
                                           config->strikes, config->self, config->n};
    sources_init(&fetch->sources, &sources);
}

void block_fetch_begin(struct block_fetch *fetch, uint64_t committed)
{
    fetch->is_active = true;
    fetch->started_ms = fetch->now_ms;
    fetch->started_height = committed;
    fetch->n_planned = RANGE_ASKED;
    fetch->n_overdue = fetch->n_failures = 0;
    fetch->is_outline = false;
}

void block_fetch_end(struct block_fetch *fetch)
{
    fetch->is_active = false;
    sources_drop(&fetch->sources);
    memset(fetch->slots, 0, sizeof(fetch->slots));
}

bool block_fetch_is_stuck(const struct block_fetch *fetch)
{
    return fetch->n_failures > 2 * fetch->sources.config.n;
}

/* ---- which ranges ---- */

/* The first heights above `below` that have no slot. */
static struct range_slot first_gap(const struct block_fetch *fetch, uint64_t below)
{
    for (;;) {
        const struct range_slot *next = nullptr;
        for (const struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS;
             slot++)
            if (slot->state != RANGE_FREE && slot->to > below &&
                (next == nullptr || slot->from < next->from))
                next = slot;
        if (next == nullptr || next->from > below + 1)
            return (struct range_slot){
                .state = RANGE_WANTED,
                .from = below + 1,
                .to = min_u64(below + fetch->n_planned, next ? next->from - 1 : UINT64_MAX)};
        below = next->to;
    }
}

void block_fetch_slide(struct block_fetch *fetch, uint64_t committed, uint64_t tip)
{
    fetch->tip = tip;
    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++) {
        if (slot->to <= committed ||
            (slot->state == RANGE_WANTED && slot->to - slot->from >= 4 * fetch->n_planned))
            slot->state = RANGE_FREE;
        else if (slot->state == RANGE_WANTED && slot->from <= committed)
            slot->from = committed + 1;
    }
    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++) {
        if (slot->state != RANGE_FREE || !fetch->is_active)
            continue;
        const struct range_slot gap = first_gap(fetch, committed);
        if (gap.from > tip)
            break;
        *slot = gap;
    }
}

struct range_slot *block_fetch_want(struct block_fetch *fetch, uint64_t from, uint64_t n_blocks)
{
    struct range_slot *wanted = nullptr;

    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++) {
        if (slot->state != RANGE_READY) {
            slot->state = RANGE_FREE;
            wanted = slot;
        }
    }
    MUST(wanted != nullptr && sources_n_awaited(&fetch->sources) == 0);
    *wanted = (struct range_slot){.state = RANGE_WANTED, .from = from, .to = from + n_blocks - 1};
    return wanted;
}

/* The slot that still waits for this range; nullptr: another peer was faster. The last resort may
 * have asked again for another number of blocks. */
static struct range_slot *find_slot(struct block_fetch *fetch, const struct source_request *asked)
{
    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++)
        if ((slot->state == RANGE_REQUESTED || slot->state == RANGE_WANTED) &&
            slot->from == asked->from && (slot->to == asked->to || is_last_resort(fetch)))
            return slot;
    return nullptr;
}

static void want_again(struct block_fetch *fetch, const struct source_request *asked)
{
    struct range_slot *slot = find_slot(fetch, asked);

    if (slot != nullptr)
        slot->state = RANGE_WANTED;
}

/* ---- requests ---- */

struct range_slot *block_fetch_choose(struct block_fetch *fetch, uint32_t *ret_peer)
{
    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++) {
        if (slot->state != RANGE_WANTED)
            continue;
        const uint32_t peer = sources_choose(&fetch->sources, slot->from, fetch->now_ms);
        if (peer != SOURCE_NONE) {
            *ret_peer = peer;
            return slot;
        }
    }
    return nullptr;
}

struct wire_range_request block_fetch_ask(struct block_fetch *fetch, struct range_slot *slot,
                                          uint32_t peer)
{
    const struct source_request asked = {.from = slot->from,
                                         .to = slot->to,
                                         .asked_ms = fetch->now_ms,
                                         .is_outline = fetch->is_outline};

    slot->state = RANGE_REQUESTED;
    return (struct wire_range_request){sources_ask(&fetch->sources, peer, &asked), slot->from,
                                       slot->to - slot->from + 1};
}

/* The last resort starts again at the first missing block, so it forgets a request for later ones.
 * While blocks are pruned its run does not end, and the pause keeps it from spinning. */
void block_fetch_fail(struct block_fetch *fetch, uint32_t peer)
{
    if (peer != SOURCE_NONE && (!is_last_resort(fetch) || block_fetch_is_stuck(fetch)))
        sources_pause(&fetch->sources, peer, fetch->now_ms);
    if (is_last_resort(fetch))
        sources_drop_awaited(&fetch->sources);
    fetch->is_outline = false;
    fetch->n_failures++;
}

void block_fetch_unsent(struct block_fetch *fetch, uint32_t peer, uint64_t request)
{
    struct source_request asked;

    if (sources_take_back(&fetch->sources, peer, request, &asked))
        want_again(fetch, &asked);
    block_fetch_fail(fetch, peer);
}

/* A request is lost. If no answer arrived at all, the fault may be this node's line. */
static bool was_withheld(const struct block_fetch *fetch, uint32_t peer,
                         const struct source_request *asked)
{
    return (fetch->sources.heard >> peer & 1) != 0 && !asked->is_excused &&
           fetch->answered_ms >= asked->asked_ms;
}

uint32_t block_fetch_expire(struct block_fetch *fetch)
{
    struct source_request asked;
    enum source_due due;
    uint32_t peer;

    while ((due = sources_due(&fetch->sources, fetch->now_ms, &peer, &asked)) != SOURCE_NOT_DUE) {
        if (!asked.is_late) {
            want_again(fetch, &asked);
            fetch->n_overdue++;
        }
        if (is_last_resort(fetch) && !asked.is_late) {
            block_fetch_fail(fetch, peer);
        } else if (!is_last_resort(fetch) && due == SOURCE_LOST &&
                   was_withheld(fetch, peer, &asked)) {
            strikes_add(fetch->sources.config.strikes, peer, STRIKE_WITHHELD, fetch->now_ms);
            return peer;
        }
    }
    return SOURCE_NONE;
}

/* ---- answers ---- */

/* Fewer blocks than requested, although more exist and would have fitted. */
static bool is_short(const struct block_fetch *fetch, const struct source_request *asked,
                     const struct wire_range *range)
{
    uint64_t last = asked->from + range->blocks.n - 1;

    return range->blocks.n == 0 || (last < asked->to && last < fetch->tip &&
                                    range->blocks.raw.size < RANGE_ANSWER_READ_MAX / 2);
}

/* If the frame was full, the rest of the range gets other slots, which can be asked for at once.
 * Otherwise the line would stand idle while each part of the first slot is checked. */
static void fit_to_frames(struct block_fetch *fetch, struct range_slot *slot,
                          const struct wire_range *range)
{
    if (slot->last < slot->to && range->blocks.raw.size >= RANGE_ANSWER_READ_MAX / 2) {
        slot->to = slot->last;
        fetch->n_planned = range->blocks.n;
    } else if (range->blocks.n >= fetch->n_planned &&
               range->blocks.raw.size < RANGE_ANSWER_READ_MAX / 2) {
        fetch->n_planned = min_u64(2 * fetch->n_planned, RANGE_ASKED);
    }
}

struct range_slot *block_fetch_take(struct block_fetch *fetch, uint32_t from,
                                    const struct wire_range *range)
{
    struct source_request asked;

    if (!sources_answered(&fetch->sources, from, range->request, fetch->now_ms, &asked))
        return nullptr;
    fetch->answered_ms = fetch->now_ms;
    if (!is_last_resort(fetch) && is_short(fetch, &asked, range))
        sources_pause(&fetch->sources, from, fetch->now_ms);
    struct range_slot *slot = find_slot(fetch, &asked);
    if (slot == nullptr)
        return nullptr;
    slot->state = RANGE_READY;
    slot->peer = from;
    slot->to = asked.to;
    slot->last = slot->from + range->blocks.n - 1;
    slot->asked_ms = asked.asked_ms;
    slot->is_outline = asked.is_outline;
    fetch->is_outline = false;
    if (!is_last_resort(fetch) && range->blocks.n > 0)
        fit_to_frames(fetch, slot, range);
    return slot;
}

/* Pruning is no failure, unless the peer's own floor shows that it should have the range. */
void block_fetch_pruned(struct block_fetch *fetch, uint32_t from, const struct wire_pruned *pruned)
{
    struct source_request asked;

    if (!sources_take_back(&fetch->sources, from, pruned->request, &asked))
        return;
    fetch->is_outline = false;
    if (!asked.is_late)
        want_again(fetch, &asked);
    sources_note_floor(&fetch->sources, from, pruned->floor, fetch->now_ms);
    if (pruned->floor < asked.from)
        block_fetch_fail(fetch, from);
}

struct range_slot *block_fetch_next_ready(struct block_fetch *fetch, uint64_t committed)
{
    for (struct range_slot *slot = fetch->slots; slot < fetch->slots + BLOCK_FETCH_SLOTS; slot++)
        if (slot->state == RANGE_READY && slot->from <= committed + 1)
            return slot;
    return nullptr;
}

void block_fetch_settle(struct block_fetch *fetch, struct range_slot *slot,
                        enum range_outcome outcome)
{
    slot->state = RANGE_WANTED;
    switch (outcome) {
    case RANGE_USED:
        fetch->n_failures = 0;
        break;
    case RANGE_USELESS:
        block_fetch_fail(fetch, slot->peer);
        break;
    case RANGE_UNPROVEN:
        fetch->is_outline = true;
        fetch->sources.next = slot->peer;
        break;
    }
}

void block_fetch_refuse(struct block_fetch *fetch, struct range_slot *slot,
                        enum strike_reason reason)
{
    slot->state = RANGE_WANTED;
    if (is_last_resort(fetch))
        block_fetch_fail(fetch, slot->peer);
    else
        strikes_add(fetch->sources.config.strikes, slot->peer, reason, fetch->now_ms);
}
