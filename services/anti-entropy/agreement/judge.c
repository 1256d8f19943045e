/* Checks a proposed anchor against this node's own view: its predecessor, validators, time and
 * horizon, and each feed of its cut. */
#include "services/anti-entropy/agreement/judge.h"

/* How far an anchor's time may be ahead of this node's wall clock. */
constexpr unsigned AHEAD_MAX_MS = 60000;
/* The assumed speed of merging records, about 1 MB/s. */
constexpr unsigned MERGED_BYTES_PER_MS = 1000;
/* How far an anchor's time may be behind this node's wall clock, apart from computing time. */
constexpr unsigned AGE_MAX_MS = 60000;

static const struct feed_view *find_feed(const struct anchor_view *view, const struct hash *id)
{
    for (uint32_t i = 0; i < view->n_feeds; i++)
        if (hash_eq(&view->feeds[i].id, id))
            return &view->feeds[i];
    return nullptr;
}

/* True if a current or former key of the feed's author has signed the listed head. */
static bool is_signed(const struct anchor_view *view, const struct anchored *listed)
{
    for (uint32_t i = view->feed_keys->n; i-- > 0;) {
        const struct feed_key *known = &view->feed_keys->list[i];
        if (span_eq(span_of(known->author, strlen(known->author)), listed->head.author) &&
            feed_head_verify(&view->chain, &known->key, listed->head_bytes) == FEED_OK)
            return true;
    }
    return false;
}

/* True if the cut may list this feed with these flags and this head. */
static bool may_list(const struct anchor_view *view, uint32_t proposer,
                     const struct anchored *listed)
{
    const struct feed_view *feed = find_feed(view, &listed->id);

    if (feed == nullptr || feed->is_retired || feed->is_premature)
        return false;
    /* Closing loses records. It needs a fork, and every validator must have had a turn to propose a
     * whole branch instead. */
    if ((listed->flags & ANCHORED_CLOSED) != 0 &&
        (feed->fork_at == 0 ||
         view->now_ms < feed->forked_ms + (uint64_t)view->n * PROPOSER_TURN_MS))
        return false;
    /* A proposer may retire only its own feeds of ordinary observations. */
    if ((listed->flags & ANCHORED_OLDEST) != 0 &&
        (feed->author != u64_list_get(view->validators, proposer) || !feed->is_telemetry))
        return false;
    /* A feed that advances must not be closed already, and must gain records. */
    if ((listed->flags & ANCHORED_UNMOVED) == 0 &&
        (feed->is_closed || listed->head.size <= feed->anchored_size))
        return false;
    return span_eq(listed->head_bytes, feed->head) || is_signed(view, listed);
}

/* Returns how many of the feed's records would be anchored after this cut. */
static uint64_t size_after(const struct wire_feed_cut *cut, const struct feed_view *feed)
{
    struct anchored listed;

    for (size_t cursor = 0; anchored_next(&cut->feeds, &cursor, &listed);)
        if (hash_eq(&listed.id, &feed->id) && (listed.flags & ANCHORED_UNMOVED) == 0)
            return listed.head.size;
    return feed->anchored_size;
}

uint64_t judge_first_omitted(const struct anchor_view *view, const struct wire_feed_cut *cut,
                             const struct feed_view *feed)
{
    if (feed->author != view_own_hash64(view) || !feed->has_new_records)
        return 0;
    const uint64_t size = size_after(cut, feed);
    return size < feed->size ? size + 1 : 0;
}

/* Proofs show an anchor's time, so that time has to be close to the wall clock. The proposer sets
 * it before computing the state. The allowed age therefore grows by a generous estimate of that
 * work: eight times the latest draft, plus the time to merge all unanchored records. */
static bool is_timely(const struct anchor_view *view, uint64_t time_ms)
{
    uint64_t age_max_ms = AGE_MAX_MS + 8 * view->draft_ms;

    for (uint32_t i = 0; i < view->n_feeds; i++)
        age_max_ms += view->feeds[i].unanchored_bytes / MERGED_BYTES_PER_MS;
    return time_ms <= view->wall_ms + AHEAD_MAX_MS && time_ms + age_max_ms >= view->wall_ms;
}

/* Returns why the proposal as a whole is unacceptable, or nullptr. may_list checks its feeds. */
static const char *find_flaw(const struct anchor_view *view, const struct anchor_proposal *proposal)
{
    const struct horizon_facts facts = view_horizon_facts(view, proposal->own_omitted_ms);
    const struct wire_feed_cut *cut = proposal->cut;

    if (proposal->lacking_author != 0)
        return "some of its records are not here";
    if (!hash_eq(&proposal->anchor->follows, &view->ledger_manifest) ||
        !hash_eq(&cut->base, &view->base_id))
        return "it follows another anchor";
    if (proposal->is_sealed != view->needs_sealed_cuts)
        return "it is for another version of the rules";
    if (!span_eq(cut->validators, view->validators))
        return "it names other validators";
    if (!joint_spaces_eq(&proposal->joint, &view->joint))
        return "it names other joint namespaces";
    if (!is_timely(view, proposal->anchor->time_ms))
        return "its time is far from this node's clock";
    if (cut->horizon_ms < horizon_lowest_ms(&facts) ||
        cut->horizon_ms > horizon_highest_ms(&facts, proposal->anchor->unanimous != 0))
        return "its horizon does not fit observation_horizon, or records that are left out";
    return nullptr;
}

struct anchor_judgement judge_anchor(const struct anchor_view *view,
                                     const struct anchor_proposal *proposal)
{
    struct anchored listed;

    if (proposal->may_arrive && view->now_ms < proposal->came_ms + RECORDS_WAIT_MS)
        return (struct anchor_judgement){.verdict = ANCHOR_EARLY};
    const char *flaw = find_flaw(view, proposal);
    if (flaw != nullptr)
        return (struct anchor_judgement){ANCHOR_BAD, flaw, proposal->lacking_author};
    for (size_t cursor = 0; anchored_next(&proposal->cut->feeds, &cursor, &listed);)
        if (!may_list(view, proposal->proposer, &listed))
            return (struct anchor_judgement){ANCHOR_BAD,
                                             "it closes, retires or extends a feed without cause",
                                             hash64_of(listed.head.author)};
    return (struct anchor_judgement){.verdict = ANCHOR_GOOD};
}
