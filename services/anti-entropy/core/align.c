/* Fits the feeds to the newest anchor. Only an anchor makes a node give up or skip records. */
#include "services/anti-entropy/core/exchange_state.h"

/* Freezes the feed otherwise, so that the next attempt finds it at rest. */
static bool is_at_rest(struct feed *feed, uint64_t size)
{
    feed->is_own = false;
    feed->is_frozen = feed->moving != nullptr || feed->is_asked ||
                      feed->edge.tree.n != feed->durable.size ||
                      (feed->durable.size != size && !feed->is_damaged);
    return !feed->is_frozen;
}

static void clear_fork(struct feeds *feeds, struct feed *feed)
{
    feed->durable.fork_at = 0;
    feeds->are_positions_stale = true;
}

static bool keep(struct feeds *feeds, struct feed *feed, const struct anchored *anchored,
                 uint64_t size)
{
    const bool is_settled =
        feed->durable.fork_at != 0 &&
        (feed->durable.fork_at <= anchored->edge.tree.n || feed->closed_at != 0);
    const bool is_too_long = feed->closed_at != 0 && feed->edge.tree.n >= feed->closed_at;

    feed->anchored = anchored->edge;
    feed->is_frozen = false;
    if ((!is_settled && !is_too_long) || feed->is_damaged || !is_at_rest(feed, size))
        return false;
    if (is_too_long)
        feed_set_back(feeds, feed, &anchored->edge, anchored->head_bytes);
    clear_fork(feeds, feed);
    return true;
}

static struct feed *follow_anchor(struct exchange *exchange, const struct alignment *alignment,
                                  const struct anchored *anchored)
{
    struct feeds *feeds = &exchange->feeds;
    const struct feed_name name = feed_head_name(&anchored->head);
    struct feed *feed = feeds_insert(feeds, &name);

    if (feed == nullptr)
        return nullptr;
    feed->is_oldest = (anchored->flags & ANCHORED_OLDEST) != 0;
    feed->closed_at = (anchored->flags & ANCHORED_CLOSED) != 0 ? anchored->edge.tree.n + 1 : 0;
    feed->is_own &= feed->closed_at == 0 && alignment->move == ALIGN_KEEP;
    if (alignment->move == ALIGN_KEEP)
        return keep(feeds, feed, anchored, alignment->size) ? feed : nullptr;
    exchange->due_ms = 0;
    feed->is_frozen = false;
    if (alignment->move == ALIGN_AWAIT || !is_at_rest(feed, alignment->size))
        return nullptr;
    if (alignment->move == ALIGN_JUMP) {
        feed_set_back(feeds, feed, &anchored->edge, anchored->head_bytes);
        feed->floor = anchored->edge;
    } else {
        feed_forget(feeds, feed);
    }
    feed->anchored = feed->floor;
    feed->mend_until = 0;
    clear_fork(feeds, feed);
    return feed;
}

struct feed *exchange_align(struct exchange *exchange, const struct alignment *alignment)
{
    struct feed *feed = feeds_find(&exchange->feeds, &alignment->id);
    struct anchored anchored;

    if (alignment->move == ALIGN_RETIRE)
        return feed != nullptr && is_at_rest(feed, alignment->size) ? feed : nullptr;
    if (alignment->move != ALIGN_FORKED)
        return anchored_decode(alignment->anchored, &anchored)
                   ? follow_anchor(exchange, alignment, &anchored)
                   : nullptr;
    if (feed == nullptr || feed->durable.fork_at != 0 || feed->durable.size < alignment->size)
        return nullptr;
    feed_mark_fork(&exchange->feeds, feed, alignment->size);
    return feed;
}
