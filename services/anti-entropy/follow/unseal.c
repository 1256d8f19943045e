#include "services/anti-entropy/follow/unseal.h"

#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/merged/draft.h"

/* Returns the hash64 of an author whose feed is unknown, or 0. */
static uint64_t restore(const struct merged_state *state, struct anchor_copy *anchor)
{
    const size_t max = (size_t)anchor->sealed_feeds.n * CUT_FEED_BYTES_MAX;
    struct sealed sealed;

    buf_release(&anchor->restored);
    buf_init(&anchor->restored, max);
    struct writer list = writer_of(buf_reserve(&anchor->restored, max), max);
    for (size_t cursor = 0; sealed_next(&anchor->sealed_feeds, &cursor, &sealed);) {
        const struct merged_feed *feed = merged_find(state, &sealed.id);
        uint8_t bytes[CUT_FEED_BYTES_MAX];
        const size_t size =
            feed != nullptr ? sealed_restore(&sealed, log_text(feed->space_name), bytes) : 0;
        if (size == 0)
            return hash64_of(sealed.head.author);
        writer_bin(&list, span_of(bytes, size));
    }
    MUST(!list.overflow);
    anchor->cut.feeds = blobs_stored(span_of(list.out, list.size), anchor->sealed_feeds.n);
    return 0;
}

uint64_t cut_lacks(const struct merged_state *state, struct anchor_copy *anchor, bool *ret_may_come)
{
    const uint64_t author =
        anchor->cut.feeds.n < anchor->sealed_feeds.n ? restore(state, anchor) : 0;

    if (author == 0)
        return draft_lacks(state, &anchor->cut, ret_may_come);
    *ret_may_come = true;
    return author;
}
