/* Chooses the feeds and the horizon for this node's proposal of an anchor, and counts the failed
 * proposals for which each author is blamed. */
#include "services/anti-entropy/agreement/choice.h"

/* A node that has more feeds of its own than this retires their earlier incarnations. */
constexpr unsigned OWN_FEEDS_MAX = 64;
/* The proposed horizon is lower by this margin, so that signers with slower clocks accept it. */
constexpr unsigned CLOCK_MARGIN_MS = 2000;
/* With each anchor, the order of the feeds rotates by this many places. The number is prime so that
 * consecutive anchors prefer different feeds. */
constexpr unsigned ROTATION_STEP = 7919;

/* ---- blame ---- */

/* Returns the author's index in `blame->of`, or VALIDATORS_MAX if it has none. For the author 0,
 * that is the first free slot. */
static uint32_t slot_of(const struct blame *blame, uint64_t author)
{
    uint32_t slot = 0;

    while (slot < VALIDATORS_MAX && blame->of[slot].author != author)
        slot++;
    return slot;
}

uint32_t blame_count(const struct blame *blame, uint64_t author)
{
    const uint32_t slot = slot_of(blame, author);

    return slot < VALIDATORS_MAX ? blame->of[slot].n : 0;
}

void blame_add(struct blame *blame, uint64_t author)
{
    const uint32_t n = blame_count(blame, author), slot = slot_of(blame, n > 0 ? author : 0);

    if (slot < VALIDATORS_MAX && author != 0)
        blame->of[slot] = (struct blamed_author){author, n + 1};
}

/* True if one of the author's feeds forks after its anchored records. */
static bool has_open_fork(const struct anchor_view *view, uint64_t author)
{
    for (uint32_t i = 0; i < view->n_feeds; i++)
        if (view->feeds[i].author == author &&
            view->feeds[i].fork_at > view->feeds[i].anchored_size)
            return true;
    return false;
}

void blame_note_anchor(struct blame *blame, const struct anchor_view *view)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (!has_open_fork(view, blame->of[i].author) || blame->of[i].n >= BLAME_MAX)
            blame->of[i] = (struct blamed_author){0, 0};
}

/* ---- retiring feeds ---- */

static bool has_many_feeds(const struct anchor_view *view)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < view->n_feeds; i++)
        n += view->feeds[i].author == view_own_hash64(view) && !view->feeds[i].is_retired;
    return n > OWN_FEEDS_MAX;
}

/* True if this node can retire its earlier incarnations in favour of `feed`. That requires that
 * `feed` is its newest incarnation with anchored records, and that earlier ones exist and are all
 * completely anchored. */
static bool is_successor(const struct anchor_view *view, const struct feed_view *feed)
{
    bool has_earlier = false;

    if (feed->author != view_own_hash64(view) || !feed->is_telemetry || !feed->is_matched ||
        feed->anchored_size == 0)
        return false;
    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct feed_view *other = &view->feeds[i];
        if (other == feed || other->author != feed->author || other->space != feed->space ||
            other->is_retired)
            continue;
        if (other->incarnation > feed->incarnation ? other->anchored_size > 0
                                                   : !other->is_matched || other->has_new_records)
            return false;
        has_earlier |= other->incarnation < feed->incarnation;
    }
    return has_earlier;
}

/* An anchor helps if it can retire feeds, or if it covers the first records of one of this node's
 * feeds. A later anchor can then retire that feed's earlier incarnations. */
bool choice_may_retire(const struct anchor_view *view)
{
    const bool has_many = has_many_feeds(view);

    for (uint32_t i = 0; has_many && i < view->n_feeds; i++) {
        const struct feed_view *feed = &view->feeds[i];
        if (is_successor(view, feed) || (feed->author == view_own_hash64(view) &&
                                         feed->anchored_size == 0 && feed->has_new_records))
            return true;
    }
    return false;
}

/* ---- the cut ---- */

/* Returns the size at which to close a forked feed. The branches may differ well before `fork_at`,
 * so successive attempts go back by 1, 4, 16, ... records. The last attempt returns 0, which keeps
 * only the anchored records. */
static uint64_t closing_size(const struct feed_view *feed, uint32_t n_blamed)
{
    const uint64_t back = UINT64_C(1) << 2 * (n_blamed - BLAME_BEFORE_CLOSING);
    const bool is_last_attempt = n_blamed + 1 == BLAME_MAX;

    return is_last_attempt || back > feed->fork_at ? 0 : feed->fork_at - back;
}

/* Decides whether and with which flags to propose the feed. `n_blamed` is its author's blame, and
 * `retires` says that this node has too many feeds. */
static struct chosen_feed choose_feed(const struct anchor_view *view, const struct feed_view *feed,
                                      uint32_t n_blamed, bool retires)
{
    const bool is_oldest = retires && is_successor(view, feed);

    /* Of a blamed author's feeds, only forked ones with new records are still proposed. */
    if (n_blamed > 0 && (!feed->has_new_records || feed->fork_at == 0 || n_blamed >= BLAME_MAX))
        return (struct chosen_feed){.is_chosen = false};
    /* Signers accept a closing n turns after they learned of the fork (judge.c). The proposer waits
     * for one turn more. */
    if (n_blamed >= BLAME_BEFORE_CLOSING &&
        view->now_ms > feed->forked_ms + (view->n + 1ull) * PROPOSER_TURN_MS)
        return (struct chosen_feed){
            .is_chosen = true, .flags = ANCHORED_CLOSED, .size_max = closing_size(feed, n_blamed)};
    return (struct chosen_feed){.is_chosen = feed->has_new_records || is_oldest,
                                .flags = (is_oldest ? ANCHORED_OLDEST : 0u) |
                                         (feed->has_new_records ? 0u : ANCHORED_UNMOVED)};
}

/* Returns the feed's position among its author's feeds with new records. The order rotates with
 * each anchor. */
static uint32_t rank_of(const struct anchor_view *view, uint32_t i)
{
    const uint32_t n = view->n_feeds,
                   shift = (uint32_t)(view_next_number(view) * ROTATION_STEP % (n + 1));
    uint32_t rank = 0;

    for (uint32_t k = 0; k < n; k++)
        rank += view->feeds[k].has_new_records && view->feeds[k].author == view->feeds[i].author &&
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

/* Feeds get room in the order of their ranks: first one feed of each author, then a second, and so
 * on. If the cut fills up, no author can therefore crowd out the others. */
void choice_of_cut(const struct anchor_view *view, const struct blame *blame,
                   struct cut_choice *choice)
{
    const bool retires = has_many_feeds(view);
    uint32_t highest = 0;

    choice->n_bytes = view->joint.all.size + view->joint.founded.size;
    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct feed_view *feed = &view->feeds[i];
        struct chosen_feed *chosen = &choice->feeds[i];
        *chosen = choose_feed(view, feed, blame_count(blame, feed->author), retires);
        chosen->rank = feed->has_new_records ? rank_of(view, i) : 0;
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

    /* Subtract the margin, unless that alone would put the last horizon into the future.
     * horizon_highest_ms would take that for a wrong clock, and move the horizon back. */
    if (last_ms + CLOCK_MARGIN_MS < facts.now_ms || last_ms > facts.now_ms)
        facts.now_ms -= CLOCK_MARGIN_MS;
    const uint64_t by_quorum_ms = horizon_highest_ms(&facts, false);
    /* Each signer checks a unanimous horizon against its own records that the cut omits. The
     * proposer cannot know those, so it assumes that it lacks the records of the last
     * RECORDS_WAIT_MS. */
    const uint64_t complete_ms =
        facts.own_omitted_ms < facts.now_ms ? facts.own_omitted_ms : facts.now_ms;
    facts.own_omitted_ms = complete_ms > RECORDS_WAIT_MS ? complete_ms - RECORDS_WAIT_MS : 0;
    const uint64_t by_all_ms = horizon_highest_ms(&facts, true);
    if (aim == HORIZON_BY_ALL && by_all_ms > by_quorum_ms)
        return (struct horizon_choice){by_all_ms, true};
    return (struct horizon_choice){
        aim == HORIZON_STAYS && last_ms < by_quorum_ms ? last_ms : by_quorum_ms, false};
}
