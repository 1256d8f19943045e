#include "services/anti-entropy/core/catch_up.h"

#include "common/pure/base/must.h"
#include "services/anti-entropy/core/range_check.h"

#define POLL_MS 250u
#define POLL_IDLE_MS 500u /* while nothing is missing */
#define REPLY_MS 30000u
/* If this many bytes arrived meanwhile, a missing answer may only have waited behind them. */
#define CROWDED_BYTES (2u * MIB)

void catch_up_init(struct catch_up *run, const struct catch_up_config *config)
{
    const struct sources_config sources = {planner_parallel_limits, config->strikes, config->self,
                                           config->n};

    run->config = *config;
    sources_init(&run->sources, &sources);
    run->offered = CATCH_UP_SLOTS;
}

void catch_up_follow(struct catch_up *run, uint32_t n)
{
    run->config.n = n;
    sources_follow(&run->sources, n);
}

static struct catch_up_action *act(struct catch_up *run, enum catch_up_action_kind kind,
                                   uint32_t peer)
{
    struct catch_up_actions *actions = run->actions;

    MUST(actions->n < CATCH_UP_ACTIONS_MAX);
    struct catch_up_action *action = &actions->list[actions->n++];
    *action = (struct catch_up_action){.kind = kind, .peer = peer};
    return action;
}

static void accuse(struct catch_up *run, uint32_t peer, enum strike_reason reason, const char *what)
{
    struct catch_up_action *action = act(run, CATCH_UP_DO_ACCUSE, peer);

    action->accuse.reason = reason;
    action->accuse.what = what;
    strikes_add(run->config.strikes, peer, reason, run->now_ms);
}

/* ---- requests ---- */

static void plan(struct catch_up *run)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS && run->planned < run->tip; i++) {
        struct slot *slot = &run->slots[i];
        if (slot->state != SLOT_FREE)
            continue;
        slot->state = SLOT_WANTED;
        slot->from = run->planned + 1;
        slot->to = run->planned + RANGE_ASKED;
        run->planned = slot->to;
    }
}

static void ask_peers(struct catch_up *run)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS && !run->is_line_slow; i++) {
        struct slot *slot = &run->slots[i];
        if (slot->state != SLOT_WANTED)
            continue;
        uint32_t peer = sources_choose(&run->sources, slot->from, run->now_ms);
        if (peer == SOURCE_NONE)
            continue;
        const struct source_request asked = {.from = slot->from,
                                             .to = slot->to,
                                             .asked_ms = run->now_ms,
                                             .received_bytes = run->received_bytes};
        slot->state = SLOT_ASKED;
        act(run, CATCH_UP_DO_REQUEST, peer)->request = (struct wire_range_request){
            .request = sources_ask(&run->sources, peer, &asked),
            .from_height = slot->from,
            .max_blocks = slot->to - slot->from + 1,
        };
    }
}

/* The slot that still waits for this range; NULL: another peer was faster. */
static struct slot *find_slot(struct catch_up *run, const struct source_request *asked)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++) {
        struct slot *slot = &run->slots[i];
        if ((slot->state == SLOT_ASKED || slot->state == SLOT_WANTED) &&
            slot->from == asked->from && slot->to == asked->to)
            return slot;
    }
    return NULL;
}

static void want_from_another(struct catch_up *run, const struct source_request *asked)
{
    struct slot *slot = find_slot(run, asked);

    if (slot != NULL)
        slot->state = SLOT_WANTED;
}

/* If no answer arrived at all, the line is too slow for several ranges at a time. */
static void on_lost(struct catch_up *run, uint32_t peer, const struct source_request *asked)
{
    if (run->answered_ms < asked->asked_ms)
        run->is_line_slow = true;
    else if (run->received_bytes < asked->received_bytes + CROWDED_BYTES)
        accuse(run, peer, STRIKE_WITHHELD, "range of blocks");
}

static void check_deadlines(struct catch_up *run)
{
    struct source_request asked;
    uint32_t peer;

    while (run->actions->n < VALIDATORS_MAX) {
        enum source_due due = sources_due(&run->sources, run->now_ms, &peer, &asked);
        if (due == SOURCE_NOT_DUE)
            return;
        want_from_another(run, &asked);
        run->n_overdue++;
        if (due == SOURCE_LOST && (run->sources.heard >> peer & 1) != 0 && !asked.is_excused)
            on_lost(run, peer, &asked);
    }
}

static void on_unsent(struct catch_up *run, uint32_t peer, uint64_t request)
{
    struct source_request asked;

    sources_pause(&run->sources, peer, run->now_ms);
    if (sources_take_back(&run->sources, peer, request, &asked))
        want_from_another(run, &asked);
    ask_peers(run);
}

/* ---- what comes back ---- */

/* Fewer blocks than requested, although more exist and would have fitted. */
static bool is_short(const struct catch_up *run, const struct source_request *asked,
                     const struct wire_range *range)
{
    uint64_t last = asked->from + range->blocks.n - 1;

    return range->blocks.n == 0 || (last < asked->to && last < run->tip &&
                                    range->blocks.raw.size < RANGE_ANSWER_READ_MAX / 2);
}

static void keep(struct catch_up *run, struct slot *slot, uint32_t from,
                 const struct wire_range *range)
{
    slot->peer = from;
    slot->last = slot->from + range->blocks.n - 1;
    slot->state = SLOT_READY;
    run->bytes += range->blocks.raw.size;
    act(run, CATCH_UP_DO_KEEP, from)->slot = (uint32_t)(slot - run->slots);
}

static void on_range(struct catch_up *run, uint32_t from, const struct wire_range *range)
{
    enum strike_reason reason = STRIKE_NONE;
    const char *what = "";
    struct source_request asked;

    if (!sources_answered(&run->sources, from, range->request, run->now_ms, &asked))
        return;
    run->answered_ms = run->now_ms;
    run->received_bytes += range->blocks.raw.size;
    if (is_short(run, &asked, range))
        sources_pause(&run->sources, from, run->now_ms);
    struct slot *slot = find_slot(run, &asked);
    if (slot == NULL)
        return;
    if (range->blocks.n > 0)
        reason = range_check(run->config.set, &asked, range, &what);
    if (reason != STRIKE_NONE)
        accuse(run, from, reason, what);
    if (range->blocks.n == 0 || reason != STRIKE_NONE)
        slot->state = SLOT_WANTED;
    else
        keep(run, slot, from, range);
}

static void on_pruned(struct catch_up *run, uint32_t from, const struct wire_pruned *pruned)
{
    struct source_request asked;

    if (!sources_take_back(&run->sources, from, pruned->request, &asked))
        return;
    sources_note_floor(&run->sources, from, pruned->floor, run->now_ms);
    if (pruned->floor < asked.from)
        sources_pause(&run->sources, from, run->now_ms);
    want_from_another(run, &asked);
}

/* ---- consensus ---- */

static void ask_consensus(struct catch_up *run, uint32_t slot)
{
    struct catch_up_action *action = act(run, CATCH_UP_DO_ASK, 0);

    run->is_asking = true;
    run->offered = slot;
    run->question++;
    run->asked_ms = run->now_ms;
    run->poll_ms = run->now_ms + (run->is_active ? POLL_MS : POLL_IDLE_MS);
    action->slot = slot;
    action->question = run->question;
    if (slot < CATCH_UP_SLOTS)
        action->peer = run->slots[slot].peer;
}

static void offer(struct catch_up *run)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS && run->is_active; i++) {
        if (run->slots[i].state == SLOT_READY && run->slots[i].from <= run->committed + 1) {
            ask_consensus(run, i);
            return;
        }
    }
    if (run->now_ms >= run->poll_ms)
        ask_consensus(run, CATCH_UP_SLOTS);
}

static void begin(struct catch_up *run)
{
    run->is_active = true;
    run->is_line_slow = false;
    run->planned = run->committed;
    run->started_ms = run->now_ms;
    run->started_height = run->committed;
    run->bytes = 0;
    run->n_overdue = 0;
    (void)act(run, CATCH_UP_DO_SAY, 0);
}

static void stop(struct catch_up *run)
{
    run->is_active = false;
    sources_drop(&run->sources);
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++)
        run->slots[i] = (struct slot){.state = SLOT_FREE};
}

static void end(struct catch_up *run)
{
    stop(run);
    run->last = (struct catch_up_last){run->committed - run->started_height, run->bytes,
                                       run->now_ms - run->started_ms};
    (void)act(run, CATCH_UP_DO_SAY, 0);
}

/* Consensus has handled the offer, or the peer that sent the range lied. */
static void settle_offer(struct catch_up *run, bool is_busy, bool is_refused)
{
    struct slot *slot = &run->slots[run->offered];

    run->offered = CATCH_UP_SLOTS;
    if (slot->state != SLOT_READY || is_busy)
        return;
    if (run->committed >= slot->to) {
        slot->state = SLOT_FREE;
        return;
    }
    if (run->committed >= slot->last) /* it had fewer than asked for */
        slot->from = run->committed + 1;
    else if (is_refused)
        accuse(run, slot->peer, STRIKE_BAD_BLOCKS, "range that consensus refused");
    else /* consensus has to fetch its proof, or that of its epoch */
        sources_pause(&run->sources, slot->peer, run->now_ms);
    slot->state = SLOT_WANTED;
}

/* Consensus has passed these slots by itself, so they are no longer needed. */
static void drop_passed(struct catch_up *run)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++) {
        struct slot *slot = &run->slots[i];
        if (slot->state != SLOT_FREE && slot->to <= run->committed)
            slot->state = SLOT_FREE;
        else if (slot->state == SLOT_WANTED && slot->from <= run->committed)
            slot->from = run->committed + 1;
    }
}

static bool is_at_rest(const struct catch_up *run, const struct catch_up_input *input)
{
    return !run->is_active && !input->reply.is_busy && input->reply.committed == run->committed &&
           input->reply.tip == run->committed;
}

static void on_reply(struct catch_up *run, const struct catch_up_input *input)
{
    if (!run->is_asking || input->reply.request != run->question)
        return;
    run->is_asking = false;
    if (input->reply.beat_ms != 0 && is_at_rest(run, input))
        run->poll_ms = input->reply.beat_ms;
    if (input->reply.committed < run->committed)
        stop(run); /* consensus has started again */
    run->committed = input->reply.committed;
    run->tip = input->reply.tip;
    if (run->offered < CATCH_UP_SLOTS)
        settle_offer(run, input->reply.is_busy, input->reply.is_refused);
    if (!run->is_active && planner_is_wide(run->committed, run->tip))
        begin(run);
    if (run->is_active && planner_is_near(run->committed, run->tip))
        end(run);
    if (run->planned < run->committed)
        run->planned = run->committed;
    drop_passed(run);
}

/* The question was lost, or did not leave. */
static void forget_question(struct catch_up *run)
{
    run->is_asking = false;
    run->offered = CATCH_UP_SLOTS;
}

/* ---- the step ---- */

static void on_tick(struct catch_up *run)
{
    if (run->is_asking && run->now_ms >= run->asked_ms + REPLY_MS)
        forget_question(run);
    if (run->is_active) {
        check_deadlines(run);
        plan(run);
        ask_peers(run);
    }
    if (!run->is_asking)
        offer(run);
}

void catch_up_step(struct catch_up *run, const struct catch_up_input *input,
                   struct catch_up_actions *ret_actions)
{
    run->now_ms = input->now_ms;
    run->actions = ret_actions;
    ret_actions->n = 0;
    switch (input->kind) {
    case CATCH_UP_TICK:
        on_tick(run);
        break;
    case CATCH_UP_HEARD:
        sources_hear(&run->sources, run->sources.heard | UINT64_C(1) << input->from);
        break;
    case CATCH_UP_RANGE:
        on_range(run, input->from, input->range);
        break;
    case CATCH_UP_PRUNED:
        on_pruned(run, input->from, input->pruned);
        break;
    case CATCH_UP_UNSENT:
        on_unsent(run, input->from, input->unsent);
        break;
    case CATCH_UP_REPLY:
        on_reply(run, input);
        break;
    case CATCH_UP_UNASKED:
        forget_question(run);
        break;
    }
    run->actions = NULL;
}

uint64_t catch_up_deadline_ms(const struct catch_up *run)
{
    uint64_t first = run->is_asking ? run->asked_ms + REPLY_MS : run->poll_ms;
    uint64_t due = run->is_active ? sources_deadline_ms(&run->sources) : UINT64_MAX;

    return due < first ? due : first;
}
