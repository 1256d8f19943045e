/*
 * own_feed - chooses the feed that this node writes in a namespace.
 */
#ifndef APM2_ANTI_ENTROPY_OWN_FEED_H
#define APM2_ANTI_ENTROPY_OWN_FEED_H

#include "services/anti-entropy/core/feeds.h"
#include "services/anti-entropy/peers/roster.h"

/* Begins a new feed if there is none, or if the clock was set back. nullptr: there are too many. */
struct feed *own_feed(struct feeds *feeds, const struct feed_roster *roster, struct span space);

#endif
