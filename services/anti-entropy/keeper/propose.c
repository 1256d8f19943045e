/* Chooses the cut that this node proposes: all that it has, less what has made proposals fail. */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/keeper/keeper.h"

#define CUT_FEEDS_MAX 512u
/* An author with more feeds than this retires those that it has left. */
#define OWN_FEEDS_MAX 64u
/* So often a forked feed is proposed as it is here, in case a quorum has that branch. */
#define SETBACKS_OF_BRANCH 3u
/* Signers whose clocks are a little behind still accept the horizon. */
#define CLOCK_MARGIN_MS 2000u

struct choice {
    size_t n_bytes;
    uint32_t n;
    struct buf listed[2 * FEEDS_MAX]; /* by the keeper's feeds */
    uint32_t ranks[2 * FEEDS_MAX];
    struct span spans[CUT_FEEDS_MAX];
};

bool propose_has_news(const struct kept_feed *feed)
{
    return feed->is_matched && !feed->is_retired && (feed->flags & ANCHORED_CLOSED) == 0 &&
           feed->size > feed->anchored_size;
}

static uint64_t own_mark(const struct keeper *keeper)
{
    return mark_at(keeper_validators(keeper), keeper->config.self);
}

static bool has_many_feeds(const struct keeper *keeper)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < keeper->n_feeds; i++)
        n += keeper->feeds[i]->author == own_mark(keeper) && !keeper->feeds[i]->is_retired;
    return n > OWN_FEEDS_MAX;
}

/* Is it this node's newest anchored feed of its namespace, after others that are anchored whole? */
static bool is_successor(const struct keeper *keeper, const struct kept_feed *feed)
{
    bool has_earlier = false;

    if (feed->author != own_mark(keeper) || !feed->is_telemetry || !feed->is_matched ||
        feed->anchored_size == 0)
        return false;
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        const struct kept_feed *other = keeper->feeds[i];
        if (other == feed || other->author != feed->author || other->space != feed->space ||
            other->is_retired)
            continue;
        if (other->incarnation > feed->incarnation ? other->anchored_size > 0
                                                   : !other->is_matched || propose_has_news(other))
            return false;
        has_earlier |= other->incarnation < feed->incarnation;
    }
    return has_earlier;
}

bool propose_may_retire(const struct keeper *keeper)
{
    const bool has_many = has_many_feeds(keeper);

    for (uint32_t i = 0; has_many && i < keeper->n_feeds; i++) {
        const struct kept_feed *feed = keeper->feeds[i];
        if (is_successor(keeper, feed) || (feed->author == own_mark(keeper) &&
                                           feed->anchored_size == 0 && propose_has_news(feed)))
            return true;
    }
    return false;
}

static struct setback *setback_of(struct keeper *keeper, uint64_t author)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (keeper->setbacks[i].author == author)
            return &keeper->setbacks[i];
    return NULL;
}

void propose_set_back(struct keeper *keeper, uint64_t author)
{
    struct setback *setback = setback_of(keeper, author);

    if (setback == NULL)
        setback = setback_of(keeper, 0);
    if (setback != NULL && author != 0)
        *setback = (struct setback){author, setback->n + 1};
}

static void list(const struct keeper *keeper, struct choice *choice, uint32_t i,
                 struct wire_anchored_feed listed)
{
    const size_t size = wire_encoded_max(WIRE_anchored_feed, &listed);

    if (choice->n == CUT_FEEDS_MAX || choice->n_bytes + size > keeper->config.cut_bytes_max)
        return;
    buf_init(&choice->listed[i], size);
    buf_wire(&choice->listed[i], WIRE_anchored_feed, &listed);
    choice->n_bytes += choice->listed[i].size + 3;
    choice->n++;
}

/* No quorum has this branch. Each attempt goes further back, towards what the branches share. */
static void list_closed(struct keeper *keeper, struct choice *choice, uint32_t i,
                        uint32_t n_setbacks)
{
    const struct kept_feed *feed = keeper->feeds[i];
    const uint64_t back = n_setbacks + 1 == SETBACKS_MAX
                              ? UINT64_MAX
                              : UINT64_C(1) << 2 * (n_setbacks - SETBACKS_OF_BRANCH);
    struct table_rows rows =
        tables_head(keeper->tables, &feed->id, feed->fork_at > back ? feed->fork_at - back : 0);
    struct wire_anchored_feed listed = {.head = span_of(feed->head, feed->head_size),
                                        .flags = ANCHORED_CLOSED | ANCHORED_UNMOVED};
    struct wire_feed_head head;

    if (rows.n > 0 && feed_head_decode(rows.at[0].bytes, &head) == FEED_OK &&
        head.size > feed->anchored_size)
        listed = (struct wire_anchored_feed){.head = rows.at[0].bytes, .flags = ANCHORED_CLOSED};
    list(keeper, choice, i, listed);
    table_rows_release(&rows);
}

static void choose_feed(struct keeper *keeper, struct choice *choice, uint32_t i, bool retires)
{
    const struct kept_feed *feed = keeper->feeds[i];
    const struct setback *setback = setback_of(keeper, feed->author);
    const uint32_t n = setback != NULL ? setback->n : 0;
    const uint64_t flags = retires && is_successor(keeper, feed) ? ANCHORED_OLDEST : 0;
    const bool has_news = propose_has_news(feed);

    if (n > 0 && (!has_news || feed->fork_at == 0 || n >= SETBACKS_MAX))
        return;
    if (n >= SETBACKS_OF_BRANCH &&
        keeper_now_ms(keeper) > feed->forked_ms + (keeper->config.n + 1ull) * ROUND_TURN_MS)
        list_closed(keeper, choice, i, n);
    else if (has_news || flags != 0)
        list(keeper, choice, i,
             (struct wire_anchored_feed){.head = span_of(feed->head, feed->head_size),
                                         .flags = flags | (has_news ? 0 : ANCHORED_UNMOVED)});
}

/* If not all feeds fit, each author gets as many places, and its feeds take turns. */
static void choose(struct keeper *keeper, struct choice *choice)
{
    const uint32_t n = keeper->n_feeds, shift = (uint32_t)(keeper->round.number * 7919 % (n + 1));
    const bool retires = has_many_feeds(keeper);
    uint32_t highest = 0, n_spans = 0;

    for (uint32_t i = 0; i < n; i++) {
        for (uint32_t k = 0; k < n && propose_has_news(keeper->feeds[i]); k++)
            choice->ranks[i] += keeper->feeds[k]->author == keeper->feeds[i]->author &&
                                (k + shift) % n < (i + shift) % n &&
                                propose_has_news(keeper->feeds[k]);
        highest = choice->ranks[i] > highest ? choice->ranks[i] : highest;
    }
    for (uint32_t rank = 0; rank <= highest; rank++)
        for (uint32_t i = 0; i < n; i++)
            if (choice->ranks[i] == rank)
                choose_feed(keeper, choice, i, retires);
    for (uint32_t i = 0; i < n; i++)
        if (choice->listed[i].size > 0)
            choice->spans[n_spans++] = buf_span(&choice->listed[i]);
}

/* The second attempt asks for a quorum only, and later ones leave the horizon alone. */
static bool choose_horizon(struct keeper *keeper, struct wire_feed_cut *cut, bool are_all_here)
{
    struct horizon_facts facts = judge_horizon_facts(keeper, cut);

    if (facts.base->horizon_ms + CLOCK_MARGIN_MS < facts.now_ms ||
        facts.base->horizon_ms > facts.now_ms)
        facts.now_ms -= CLOCK_MARGIN_MS;
    const uint64_t by_quorum_ms = horizon_highest_ms(&facts, false);
    facts.own_left_ms =
        (facts.own_left_ms < facts.now_ms ? facts.own_left_ms : facts.now_ms) - KEEPER_LACK_MS;
    const uint64_t by_all_ms = horizon_highest_ms(&facts, true);
    const bool is_unanimous = are_all_here && by_all_ms > by_quorum_ms;
    cut->horizon_ms = is_unanimous ? by_all_ms : by_quorum_ms;
    if (keeper->round.n_failures > 1 && cut->horizon_ms > facts.base->horizon_ms)
        cut->horizon_ms = facts.base->horizon_ms;
    return is_unanimous;
}

static bool set_own(struct keeper *keeper, const struct payload_ObservationsAnchored *anchor)
{
    struct buf bytes;

    anchor_payload(anchor, &bytes);
    const bool is_set = anchor_copy_set(&keeper->round.own, buf_span(&bytes));
    buf_release(&bytes);
    return is_set;
}

bool propose(struct keeper *keeper, bool are_all_here)
{
    struct choice *choice = mem_new(1, sizeof(*choice));
    struct payload_ObservationsAnchored anchor = {.number = keeper->round.number,
                                                  .follows = keeper->ledger.is.manifest,
                                                  .time_ms = keeper_wall_ms(keeper),
                                                  .state = keeper->base.id,
                                                  .manifest = keeper->base.id};
    uint64_t author = 0;
    struct buf bytes;

    choose(keeper, choice);
    struct wire_feed_cut cut = {
        keeper->base.id, 0, keeper_validators(keeper), {.n = choice->n, .items = choice->spans}};
    anchor.unanimous = choose_horizon(keeper, &cut, are_all_here);
    buf_init(&bytes, FRAME_BYTES_MAX);
    buf_wire(&bytes, WIRE_feed_cut, &cut);
    for (uint32_t i = 0; i < keeper->n_feeds; i++)
        buf_release(&choice->listed[i]);
    free(choice);
    anchor.cut = buf_span(&bytes);
    const bool is_made =
        set_own(keeper, &anchor) && draft_make(keeper, &keeper->round.own, &author);
    if (is_made) {
        anchor.manifest = keeper->drafted.id;
        anchor.state = manifest_state(&keeper->drafted.is);
        MUST(set_own(keeper, &anchor));
        keeper->drafted_content = keeper->round.own.content;
    }
    propose_set_back(keeper, author);
    buf_release(&bytes);
    return is_made;
}
