/* Chooses the cut that this node proposes: all that it has, less what has made proposals fail. */
#include "services/anti-entropy/anchor/anchorer.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/merged/draft.h"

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
    struct buf listed[2 * FEEDS_MAX]; /* by the state's feeds */
    uint32_t ranks[2 * FEEDS_MAX];
    struct span spans[CUT_FEEDS_MAX];
};

static uint64_t own_mark(const struct anchorer *anchorer)
{
    return mark_at(merged_validators(anchorer->state), anchorer->state->config.self);
}

static bool has_many_feeds(const struct anchorer *anchorer)
{
    const struct merged_state *state = anchorer->state;
    uint32_t n = 0;

    for (uint32_t i = 0; i < state->n_feeds; i++)
        n += state->feeds[i]->author == own_mark(anchorer) && !state->feeds[i]->is_retired;
    return n > OWN_FEEDS_MAX;
}

/* Is it this node's newest anchored feed of its namespace, after others that are anchored whole? */
static bool is_successor(const struct anchorer *anchorer, const struct merged_feed *feed)
{
    bool has_earlier = false;

    if (feed->author != own_mark(anchorer) || !feed->is_telemetry || !feed->is_matched ||
        feed->anchored_size == 0)
        return false;
    for (uint32_t i = 0; i < anchorer->state->n_feeds; i++) {
        const struct merged_feed *other = anchorer->state->feeds[i];
        if (other == feed || other->author != feed->author || other->space != feed->space ||
            other->is_retired)
            continue;
        if (other->incarnation > feed->incarnation ? other->anchored_size > 0
                                                   : !other->is_matched || merged_has_news(other))
            return false;
        has_earlier |= other->incarnation < feed->incarnation;
    }
    return has_earlier;
}

bool propose_may_retire(const struct anchorer *anchorer)
{
    const bool has_many = has_many_feeds(anchorer);

    for (uint32_t i = 0; has_many && i < anchorer->state->n_feeds; i++) {
        const struct merged_feed *feed = anchorer->state->feeds[i];
        if (is_successor(anchorer, feed) || (feed->author == own_mark(anchorer) &&
                                             feed->anchored_size == 0 && merged_has_news(feed)))
            return true;
    }
    return false;
}

static struct setback *setback_of(struct anchorer *anchorer, uint64_t author)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (anchorer->setbacks[i].author == author)
            return &anchorer->setbacks[i];
    return NULL;
}

void propose_set_back(struct anchorer *anchorer, uint64_t author)
{
    struct setback *setback = setback_of(anchorer, author);

    if (setback == NULL)
        setback = setback_of(anchorer, 0);
    if (setback != NULL && author != 0)
        *setback = (struct setback){author, setback->n + 1};
}

static void list(const struct anchorer *anchorer, struct choice *choice, uint32_t i,
                 struct wire_anchored_feed listed)
{
    const size_t size = wire_encoded_max(WIRE_anchored_feed, &listed);

    if (choice->n == CUT_FEEDS_MAX ||
        choice->n_bytes + size > anchorer->state->config.cut_bytes_max)
        return;
    buf_init(&choice->listed[i], size);
    buf_wire(&choice->listed[i], WIRE_anchored_feed, &listed);
    choice->n_bytes += choice->listed[i].size + 3;
    choice->n++;
}

/* No quorum has this branch. Each attempt goes further back, towards what the branches share. */
static void list_closed(struct anchorer *anchorer, struct choice *choice, uint32_t i,
                        uint32_t n_setbacks)
{
    const struct merged_feed *feed = anchorer->state->feeds[i];
    const uint64_t back = n_setbacks + 1 == SETBACKS_MAX
                              ? UINT64_MAX
                              : UINT64_C(1) << 2 * (n_setbacks - SETBACKS_OF_BRANCH);
    struct table_rows rows = tables_head(anchorer->state->tables, &feed->id,
                                         feed->fork_at > back ? feed->fork_at - back : 0);
    struct wire_anchored_feed listed = {.head = span_of(feed->head, feed->head_size),
                                        .flags = ANCHORED_CLOSED | ANCHORED_UNMOVED};
    struct wire_feed_head head;

    if (rows.n > 0 && feed_head_decode(rows.at[0].bytes, &head) == FEED_OK &&
        head.size > feed->anchored_size)
        listed = (struct wire_anchored_feed){.head = rows.at[0].bytes, .flags = ANCHORED_CLOSED};
    list(anchorer, choice, i, listed);
    table_rows_release(&rows);
}

static void choose_feed(struct anchorer *anchorer, struct choice *choice, uint32_t i, bool retires)
{
    struct merged_state *state = anchorer->state;
    const struct merged_feed *feed = state->feeds[i];
    const struct setback *setback = setback_of(anchorer, feed->author);
    const uint32_t n = setback != NULL ? setback->n : 0;
    const uint64_t flags = retires && is_successor(anchorer, feed) ? ANCHORED_OLDEST : 0;
    const bool has_news = merged_has_news(feed);

    if (n > 0 && (!has_news || feed->fork_at == 0 || n >= SETBACKS_MAX))
        return;
    if (n >= SETBACKS_OF_BRANCH &&
        merged_now_ms(state) > feed->forked_ms + (state->config.n + 1ull) * ROUND_TURN_MS)
        list_closed(anchorer, choice, i, n);
    else if (has_news || flags != 0)
        list(anchorer, choice, i,
             (struct wire_anchored_feed){.head = span_of(feed->head, feed->head_size),
                                         .flags = flags | (has_news ? 0 : ANCHORED_UNMOVED)});
}

/* If not all feeds fit, each author gets as many places, and its feeds take turns. */
static void choose(struct anchorer *anchorer, struct choice *choice)
{
    struct merged_state *state = anchorer->state;
    const uint32_t n = state->n_feeds, shift = (uint32_t)(anchorer->round.number * 7919 % (n + 1));
    const bool retires = has_many_feeds(anchorer);
    uint32_t highest = 0, n_spans = 0;

    for (uint32_t i = 0; i < n; i++) {
        for (uint32_t k = 0; k < n && merged_has_news(state->feeds[i]); k++)
            choice->ranks[i] += state->feeds[k]->author == state->feeds[i]->author &&
                                (k + shift) % n < (i + shift) % n &&
                                merged_has_news(state->feeds[k]);
        highest = choice->ranks[i] > highest ? choice->ranks[i] : highest;
    }
    for (uint32_t rank = 0; rank <= highest; rank++)
        for (uint32_t i = 0; i < n; i++)
            if (choice->ranks[i] == rank)
                choose_feed(anchorer, choice, i, retires);
    for (uint32_t i = 0; i < n; i++)
        if (choice->listed[i].size > 0)
            choice->spans[n_spans++] = buf_span(&choice->listed[i]);
}

/* The second attempt asks for a quorum only, and later ones leave the horizon alone. */
static bool choose_horizon(struct anchorer *anchorer, struct wire_feed_cut *cut, bool are_all_here)
{
    struct horizon_facts facts = judge_horizon_facts(anchorer, cut);

    if (facts.base->horizon_ms + CLOCK_MARGIN_MS < facts.now_ms ||
        facts.base->horizon_ms > facts.now_ms)
        facts.now_ms -= CLOCK_MARGIN_MS;
    const uint64_t by_quorum_ms = horizon_highest_ms(&facts, false);
    facts.own_left_ms =
        (facts.own_left_ms < facts.now_ms ? facts.own_left_ms : facts.now_ms) - MERGED_LACK_MS;
    const uint64_t by_all_ms = horizon_highest_ms(&facts, true);
    const bool is_unanimous = are_all_here && by_all_ms > by_quorum_ms;
    cut->horizon_ms = is_unanimous ? by_all_ms : by_quorum_ms;
    if (anchorer->round.n_failures > 1 && cut->horizon_ms > facts.base->horizon_ms)
        cut->horizon_ms = facts.base->horizon_ms;
    return is_unanimous;
}

static bool set_own(struct anchorer *anchorer, const struct payload_ObservationsAnchored *anchor)
{
    struct buf bytes;

    anchor_payload(anchor, &bytes);
    const bool is_set = anchor_copy_set(&anchorer->round.own, buf_span(&bytes));
    buf_release(&bytes);
    return is_set;
}

bool propose(struct anchorer *anchorer, bool are_all_here)
{
    struct merged_state *state = anchorer->state;
    struct choice *choice = mem_new(1, sizeof(*choice));
    struct payload_ObservationsAnchored anchor = {.number = anchorer->round.number,
                                                  .follows = anchorer->follower->ledger.is.manifest,
                                                  .time_ms = merged_wall_ms(state),
                                                  .state = state->base.id,
                                                  .manifest = state->base.id};
    uint64_t author = 0;
    struct buf bytes;

    choose(anchorer, choice);
    struct wire_feed_cut cut = {
        state->base.id, 0, merged_validators(state), {.n = choice->n, .items = choice->spans}};
    anchor.unanimous = choose_horizon(anchorer, &cut, are_all_here);
    buf_init(&bytes, FRAME_BYTES_MAX);
    buf_wire(&bytes, WIRE_feed_cut, &cut);
    for (uint32_t i = 0; i < state->n_feeds; i++)
        buf_release(&choice->listed[i]);
    free(choice);
    anchor.cut = buf_span(&bytes);
    const bool is_made =
        set_own(anchorer, &anchor) && draft_make(state, &anchorer->round.own, &author);
    if (is_made) {
        anchor.manifest = state->drafted.id;
        anchor.state = manifest_state(&state->drafted.is);
        MUST(set_own(anchorer, &anchor));
        state->drafted_content = anchorer->round.own.content;
    }
    propose_set_back(anchorer, author);
    buf_release(&bytes);
    return is_made;
}
