#include "services/anti-entropy/agreement/choice.h"

/* An author with more feeds than this retires those that it has left. */
constexpr unsigned OWN_FEEDS_MAX = 64;
/* Signers whose clocks are a little behind still accept the horizon. */
constexpr unsigned CLOCK_MARGIN_MS = 2000;
/* A prime, so that consecutive anchors prefer different feeds. */
constexpr unsigned ROTATION_STEP = 7919;

/* ---- setbacks ---- */

static uint32_t slot_of(const struct setbacks *setbacks, uint64_t author)
{
    uint32_t slot = 0;

    while (slot < VALIDATORS_MAX && setbacks->of[slot].author != author)
        slot++;
    return slot;
}

uint32_t setbacks_of(const struct setbacks *setbacks, uint64_t author)
{
    const uint32_t slot = slot_of(setbacks, author);

    return slot < VALIDATORS_MAX ? setbacks->of[slot].n : 0;
}

void setbacks_add(struct setbacks *setbacks, uint64_t author)
{
    const uint32_t n = setbacks_of(setbacks, author), slot = slot_of(setbacks, n > 0 ? author : 0);

    if (slot < VALIDATORS_MAX && author != 0)
        setbacks->of[slot] = (struct setback){author, n + 1};
}

static bool has_open_fork(const struct anchor_view *view, uint64_t author)
{
    for (uint32_t i = 0; i < view->n_feeds; i++)
        if (view->feeds[i].author == author &&
            view->feeds[i].fork_at > view->feeds[i].anchored_size)
            return true;
    return false;
}

void setbacks_renew(struct setbacks *setbacks, const struct anchor_view *view)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (!has_open_fork(view, setbacks->of[i].author) || setbacks->of[i].n >= SETBACKS_MAX)
            setbacks->of[i] = (struct setback){0, 0};
}

/* ---- retiring feeds ---- */

static bool has_many_feeds(const struct anchor_view *view)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < view->n_feeds; i++)
        n += view->feeds[i].author == view_own_mark(view) && !view->feeds[i].is_retired;
    return n > OWN_FEEDS_MAX;
}

/* Is it this node's newest anchored feed of its namespace, after others that are anchored whole? */
static bool is_successor(const struct anchor_view *view, const struct feed_view *feed)
{
    bool has_earlier = false;

    if (feed->author != view_own_mark(view) || !feed->is_telemetry || !feed->is_matched ||
        feed->anchored_size == 0)
        return false;
    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct feed_view *other = &view->feeds[i];
        if (other == feed || other->author != feed->author || other->space != feed->space ||
            other->is_retired)
            continue;
        if (other->incarnation > feed->incarnation ? other->anchored_size > 0
                                                   : !other->is_matched || other->has_news)
            return false;
        has_earlier |= other->incarnation < feed->incarnation;
    }
    return has_earlier;
}

bool choice_may_retire(const struct anchor_view *view)
{
    const bool has_many = has_many_feeds(view);

    for (uint32_t i = 0; has_many && i < view->n_feeds; i++) {
        const struct feed_view *feed = &view->feeds[i];
        if (is_successor(view, feed) ||
            (feed->author == view_own_mark(view) && feed->anchored_size == 0 && feed->has_news))
            return true;
    }
    return false;
}

/* ---- the cut ---- */

/* No quorum has this branch. Each attempt goes further back, towards what the branches share. */
static uint64_t closing_size(const struct feed_view *feed, uint32_t n_setbacks)
{
    const uint64_t back = UINT64_C(1) << 2 * (n_setbacks - SETBACKS_OF_BRANCH);
    const bool is_last_attempt = n_setbacks + 1 == SETBACKS_MAX;

    return is_last_attempt || back > feed->fork_at ? 0 : feed->fork_at - back;
}

static struct chosen_feed choose_feed(const struct anchor_view *view, const struct feed_view *feed,
                                      uint32_t n_setbacks, bool retires)
{
    const bool is_oldest = retires && is_successor(view, feed);

    if (n_setbacks > 0 && (!feed->has_news || feed->fork_at == 0 || n_setbacks >= SETBACKS_MAX))
        return (struct chosen_feed){.is_chosen = false};
    if (n_setbacks >= SETBACKS_OF_BRANCH &&
        view->now_ms > feed->forked_ms + (view->n + 1ull) * PROPOSER_TURN_MS)
        return (struct chosen_feed){.is_chosen = true,
                                    .flags = ANCHORED_CLOSED,
                                    .size_max = closing_size(feed, n_setbacks)};
    return (struct chosen_feed){.is_chosen = feed->has_news || is_oldest,
                                .flags = (is_oldest ? ANCHORED_OLDEST : 0u) |
                                         (feed->has_news ? 0u : ANCHORED_UNMOVED)};
}

static uint32_t rank_of(const struct anchor_view *view, uint32_t i)
{
    const uint32_t n = view->n_feeds,
                   shift = (uint32_t)(view_next_number(view) * ROTATION_STEP % (n + 1));
    uint32_t rank = 0;

    for (uint32_t k = 0; k < n; k++)
        rank += view->feeds[k].has_news && view->feeds[k].author == view->feeds[i].author &&
                (k + shift) % n < (i + shift) % n;
    return rank;
}

static bool take_room(const struct anchor_view *view, const struct feed_view *feed,
                      struct cut_choice *choice)
{
    const size_t size = feed->head.size + CUT_FEED_EXTRA_BYTES;

    if (choice->n == CUT_FEEDS_MAX || choice->n_bytes + size > view->cut_bytes_max)
        return false;
    choice->n++;
    choice->n_bytes += size;
    return true;
}

/* If not all feeds fit, each author gets as many places, and its feeds take turns. */
void choice_of_cut(const struct anchor_view *view, const struct setbacks *setbacks,
                   struct cut_choice *choice)
{
    const bool retires = has_many_feeds(view);
    uint32_t highest = 0;

    choice->n_bytes = view->joint.all.size + view->joint.founded.size;
    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct feed_view *feed = &view->feeds[i];
        struct chosen_feed *chosen = &choice->feeds[i];
        *chosen = choose_feed(view, feed, setbacks_of(setbacks, feed->author), retires);
        chosen->rank = feed->has_news ? rank_of(view, i) : 0;
        highest = chosen->rank > highest ? chosen->rank : highest;
    }
    for (uint32_t rank = 0; rank <= highest; rank++)
        for (uint32_t i = 0; i < view->n_feeds; i++)
            if (choice->feeds[i].is_chosen && choice->feeds[i].rank == rank)
                choice->feeds[i].is_chosen = take_room(view, &view->feeds[i], choice);
}

/* ---- the horizon ---- */

struct horizon_choice choice_of_horizon(struct horizon_facts facts, enum horizon_aim aim)
{
    const uint64_t last_ms = facts.base->horizon_ms;

    /* The margin must not make the last horizon seem to be in the future. */
    if (last_ms + CLOCK_MARGIN_MS < facts.now_ms || last_ms > facts.now_ms)
        facts.now_ms -= CLOCK_MARGIN_MS;
    const uint64_t by_quorum_ms = horizon_highest_ms(&facts, false);
    /* The others' latest records may not be here yet. */
    const uint64_t complete_ms =
        facts.own_left_ms < facts.now_ms ? facts.own_left_ms : facts.now_ms;
    facts.own_left_ms = complete_ms > RECORDS_WAIT_MS ? complete_ms - RECORDS_WAIT_MS : 0;
    const uint64_t by_all_ms = horizon_highest_ms(&facts, true);
    if (aim == HORIZON_BY_ALL && by_all_ms > by_quorum_ms)
        return (struct horizon_choice){by_all_ms, true};
    return (struct horizon_choice){
        aim == HORIZON_STAYS && last_ms < by_quorum_ms ? last_ms : by_quorum_ms, false};
}
