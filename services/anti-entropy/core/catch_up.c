#include "services/anti-entropy/core/catch_up.h"

#include "services/anti-entropy/core/range_check.h"

constexpr unsigned POLL_MS = 250;
constexpr unsigned POLL_IDLE_MS = 500; /* while nothing is missing */
constexpr unsigned REPLY_MS = 30000;

struct catch_up_news catch_up_take_range(struct catch_up *run, uint32_t from,
                                         const struct wire_range *range)
{
    struct range_slot *slot = block_fetch_take(&run->fetch, from, range);
    struct catch_up_news news = {.peer = from};

    if (slot == nullptr)
        return news;
    if (range->blocks.n == 0) {
        block_fetch_settle(&run->fetch, slot, RANGE_USELESS);
        return news;
    }
    const struct source_request asked = {.from = slot->from, .to = slot->to};
    news.reason = range_check(run->set, &asked, range, &news.what);
    if (news.reason != STRIKE_NONE) {
        block_fetch_refuse(&run->fetch, slot, news.reason);
        return news;
    }
    run->bytes += range->blocks.raw.size;
    news.kept = slot;
    return news;
}

bool catch_up_may_ask(const struct catch_up *run)
{
    return !run->is_held && !planner_is_near(run->committed, run->fetch.tip);
}

bool catch_up_is_receiving(const struct catch_up *run, const struct inflow *inflow)
{
    return inflow->delivering != 0 && !run->is_blocked &&
           sources_n_awaited(&run->fetch.sources) > 0;
}

/* ---- questions to consensus ---- */

bool catch_up_ask(struct catch_up *run)
{
    const uint64_t now_ms = run->fetch.now_ms;

    if (run->is_asking && now_ms < run->asked_ms + REPLY_MS)
        return false;
    run->offered = block_fetch_next_ready(&run->fetch, run->committed);
    run->is_asking = run->offered != nullptr || now_ms >= run->poll_ms;
    if (!run->is_asking)
        return false;
    run->question++;
    run->asked_ms = now_ms;
    run->poll_ms = now_ms + (run->fetch.is_active ? POLL_MS : POLL_IDLE_MS);
    return true;
}

void catch_up_unasked(struct catch_up *run)
{
    run->is_asking = false;
}

uint64_t catch_up_deadline_ms(const struct catch_up *run)
{
    uint64_t first = run->is_asking ? run->asked_ms + REPLY_MS : run->poll_ms;
    uint64_t due = run->fetch.is_active ? sources_deadline_ms(&run->fetch.sources) : UINT64_MAX;

    return due < first ? due : first;
}

/* ---- its replies ---- */

static struct catch_up_news settle_offer(struct catch_up *run, const struct catch_up_reply *reply)
{
    struct range_slot *slot = run->offered;

    if (slot == nullptr || slot->state != RANGE_READY || reply->is_busy)
        return (struct catch_up_news){.reason = STRIKE_NONE};
    if (reply->committed < slot->last && reply->is_refused) {
        block_fetch_refuse(&run->fetch, slot, STRIKE_BAD_BLOCKS);
        return (struct catch_up_news){.reason = STRIKE_BAD_BLOCKS,
                                      .peer = slot->peer,
                                      .what = "range that consensus refused"};
    }
    /* A range is useless if consensus has to fetch its proof, or that of its epoch. */
    run->is_blocked = reply->committed < slot->last;
    block_fetch_settle(&run->fetch, slot, run->is_blocked ? RANGE_USELESS : RANGE_USED);
    return (struct catch_up_news){.reason = STRIKE_NONE};
}

/* A few blocks may be megabytes, which consensus would have to fetch once more. */
static bool holds_next_blocks(const struct catch_up *run, uint64_t tip)
{
    for (const struct range_slot *slot = run->fetch.slots;
         slot < run->fetch.slots + BLOCK_FETCH_SLOTS; slot++)
        if ((slot->state == RANGE_REQUESTED || slot->state == RANGE_READY) &&
            slot->from == run->committed + 1)
            return run->committed < tip;
    return false;
}

static bool begin_or_end(struct catch_up *run, uint64_t tip)
{
    struct block_fetch *fetch = &run->fetch;

    if (!fetch->is_active && !run->is_held && planner_is_wide(run->committed, tip)) {
        block_fetch_begin(fetch, run->committed);
        run->bytes = 0;
        return true;
    }
    if (fetch->is_active && planner_is_near(run->committed, tip) && !holds_next_blocks(run, tip)) {
        block_fetch_end(fetch);
        run->last = (struct catch_up_last){run->committed - fetch->started_height, run->bytes,
                                           fetch->now_ms - fetch->started_ms};
        return true;
    }
    return false;
}

static bool is_at_rest(const struct catch_up *run, const struct catch_up_reply *reply)
{
    return !run->fetch.is_active && !reply->is_busy && reply->committed == run->committed &&
           reply->tip == run->committed;
}

struct catch_up_news catch_up_take_reply(struct catch_up *run, const struct catch_up_reply *reply)
{
    if (!run->is_asking || reply->request != run->question)
        return (struct catch_up_news){.reason = STRIKE_NONE};
    run->is_asking = false;
    if (reply->beat_ms != 0 && is_at_rest(run, reply))
        run->poll_ms = reply->beat_ms;
    if (reply->committed < run->committed)
        block_fetch_end(&run->fetch); /* consensus has started again */
    if (run->offered == nullptr)
        run->is_held = reply->is_busy;
    run->is_blocked &= reply->committed == run->committed;
    run->committed = reply->committed;
    struct catch_up_news news = settle_offer(run, reply);
    news.has_begun_or_ended = begin_or_end(run, reply->tip);
    block_fetch_slide(&run->fetch, reply->committed, reply->tip);
    return news;
}
