#include "services/anti-entropy/writer/own_feed.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"

/* How far this node's own feeds may be ahead of its clock, after that was set back. Observations
 * are seen late by as much. Beyond it new feeds are begun, of which there is a limited number. */
constexpr unsigned OWN_AHEAD_MAX_MS = 2000;

/* Stamps rise within a feed. So when the wall clock was set back, whatever this feed still gets
 * would be held back until the time has come again: perhaps for years. */
static bool is_ahead(const struct feeds *feeds, const struct feed *feed, uint64_t now_ms)
{
    return feed->moving == nullptr && feed_hlc_ms(feed->edge.hlc_max) > now_ms + OWN_AHEAD_MAX_MS &&
           feeds_of(feeds, feed_name_of(feed).author) < FEEDS_RECLOCKED_MAX;
}

struct feed *own_feed(struct feeds *feeds, const struct feed_roster *roster, struct span space)
{
    struct feed *old = feeds_own(feeds, space);
    uint64_t now_ms = clock_wall_ms();
    struct feed_name name = {space, log_text(feed_roster_name_of(roster, roster->self)), now_ms};

    if (old != nullptr && !is_ahead(feeds, old, now_ms))
        return old;
    name.incarnation = feeds_next_incarnation(feeds, &name);
    struct feed *feed = feeds_add(feeds, &name);
    if (feed == nullptr)
        return old;
    feed->is_own = true;
    if (old != nullptr) {
        old->is_own = false;
        LOG_WARN("clock_was_ahead", F_STR("namespace", old->space),
                 F_U64("ahead_ms", feed_hlc_ms(old->edge.hlc_max) - now_ms),
                 F_STR("meaning", "what was observed then is held back until its time"));
    }
    return feed;
}
