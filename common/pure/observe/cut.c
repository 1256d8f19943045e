/* Encodes and checks cuts and manifests, and computes the range in which an anchor's horizon may
 * lie. */
#include "common/pure/observe/cut.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/report.h"

/* This allows for the time between a report's admission and its record, and for clock skew. */
constexpr unsigned SLACK_MS = 60000;
#define ALL_FLAGS (ANCHORED_CLOSED | ANCHORED_OLDEST | ANCHORED_UNMOVED)

bool anchored_decode(struct span bytes, struct anchored *ret_feed)
{
    struct wire_anchored_feed feed;

    if (wire_decode_as(WIRE_anchored_feed, bytes, &feed) != WIRE_OK || feed.flags > ALL_FLAGS ||
        feed_head_decode(feed.head, &ret_feed->head) != FEED_OK)
        return false;
    const struct feed_name name = feed_head_name(&ret_feed->head);
    ret_feed->id = feed_id(&name);
    ret_feed->flags = feed.flags;
    ret_feed->head_bytes = feed.head;
    return feed_edge_decode(feed.size, feed.hlc_max, feed.edge, &ret_feed->edge);
}

bool anchored_next(const struct blobs *feeds, size_t *cursor, struct anchored *ret_feed)
{
    struct span bytes;

    return blobs_next(feeds, cursor, &bytes) && anchored_decode(bytes, ret_feed);
}

/* True if every feed decodes, and their ids are strictly ascending. */
static bool are_in_order(const struct blobs *feeds)
{
    struct hash last = {{0}};
    struct anchored feed;
    size_t cursor = 0;

    for (uint32_t i = 0; i < feeds->n; i++) {
        if (!anchored_next(feeds, &cursor, &feed) || feed_id_cmp(&last, &feed.id) >= 0)
            return false;
        last = feed.id;
    }
    return true;
}

static bool is_hash64_list(struct span list)
{
    return list.size > 0 && list.size % sizeof(uint64_t) == 0;
}

bool cut_decode(struct span bytes, struct wire_feed_cut *ret_cut)
{
    return wire_decode_as(WIRE_feed_cut, bytes, ret_cut) == WIRE_OK &&
           is_hash64_list(ret_cut->validators) && are_in_order(&ret_cut->feeds);
}

bool manifest_decode(struct span bytes, struct wire_feed_manifest *ret_manifest)
{
    return wire_decode_as(WIRE_feed_manifest, bytes, ret_manifest) == WIRE_OK &&
           ret_manifest->roots.size == ENTRY_BUCKETS * sizeof(struct hash) &&
           ret_manifest->sizes.size == ENTRY_BUCKETS * sizeof(uint64_t) &&
           is_hash64_list(ret_manifest->validators) && are_in_order(&ret_manifest->feeds);
}

struct hash manifest_id(struct span bytes)
{
    return hash_tagged("apm2/feed-manifest/1", &bytes, 1);
}

struct hash manifest_state(const struct wire_feed_manifest *manifest)
{
    const struct hash *roots = (const void *)manifest->roots.data;
    struct merkle_frontier tree;

    merkle_frontier_init(&tree);
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        merkle_frontier_append(&tree, &roots[i]);
    return merkle_frontier_root(&tree);
}

/* ---- sealed cuts ---- */

size_t cut_feed_encode(struct span head, uint64_t flags, bool is_sealed,
                       uint8_t out[CUT_FEED_BYTES_MAX])
{
    uint8_t bytes[FEED_HEAD_BYTES_MAX];
    struct wire_feed_head nameless;

    if (!is_sealed)
        return wire_encode(WIRE_anchored_feed,
                           &(struct wire_anchored_feed){.head = head, .flags = flags}, out,
                           CUT_FEED_BYTES_MAX);
    MUST(feed_head_decode(head, &nameless) == FEED_OK);
    const struct feed_name name = feed_head_name(&nameless);
    nameless.space.size = 0;
    const struct wire_sealed_feed sealed = {feed_id(&name), flags,
                                            span_of(bytes, feed_head_encode(&nameless, bytes))};
    return wire_encode(WIRE_sealed_feed, &sealed, out, CUT_FEED_BYTES_MAX);
}

bool sealed_next(const struct blobs *feeds, size_t *cursor, struct sealed *ret_feed)
{
    struct wire_sealed_feed feed;
    struct wire_feed_head head;
    struct span bytes;

    if (!blobs_next(feeds, cursor, &bytes) ||
        wire_decode_as(WIRE_sealed_feed, bytes, &feed) != WIRE_OK || feed.flags > ALL_FLAGS ||
        wire_decode_as(WIRE_feed_head, feed.head, &head) != WIRE_OK || head.space.size > 0)
        return false;
    *ret_feed = (struct sealed){feed.feed, feed.flags, head};
    return true;
}

bool sealed_cut_decode(struct span bytes, struct wire_sealed_cut *ret_cut)
{
    struct hash last = {{0}};
    struct sealed feed;
    size_t cursor = 0;

    if (wire_decode_as(WIRE_sealed_cut, bytes, ret_cut) != WIRE_OK)
        return false;
    for (uint32_t i = 0; i < ret_cut->feeds.n; i++) {
        if (!sealed_next(&ret_cut->feeds, &cursor, &feed) || feed_id_cmp(&last, &feed.id) >= 0)
            return false;
        last = feed.id;
    }
    return is_hash64_list(ret_cut->validators);
}

/* A head has only one encoding, so its author's signature is valid for the restored bytes. */
size_t sealed_restore(const struct sealed *feed, struct span space, uint8_t out[CUT_FEED_BYTES_MAX])
{
    struct wire_feed_head head = feed->head;
    uint8_t bytes[FEED_HEAD_BYTES_MAX];
    struct anchored restored;

    head.space = space;
    const size_t size =
        cut_feed_encode(span_of(bytes, feed_head_encode(&head, bytes)), feed->flags, false, out);
    return anchored_decode(span_of(out, size), &restored) && hash_eq(&restored.id, &feed->id) ? size
                                                                                              : 0;
}

/* ---- horizons ---- */

/* The horizon normally never moves back. If clocks that were ahead have put it into the future, it
 * may return to about the present. */
uint64_t horizon_lowest_ms(const struct horizon_facts *facts)
{
    return facts->base->horizon_ms > facts->now_ms ? minus_u64(facts->now_ms, SLACK_MS)
                                                   : facts->base->horizon_ms;
}

uint64_t horizon_highest_ms(const struct horizon_facts *facts, bool is_unanimous)
{
    const uint64_t last_ms = facts->base->horizon_ms;
    /* The cut has all of this node's records from before `complete_ms`. A later record can carry a
     * report that is REPORT_AGE_MAX_MS older, so a unanimous horizon stays that far behind. */
    const uint64_t complete_ms =
        facts->own_omitted_ms < facts->now_ms ? facts->own_omitted_ms : facts->now_ms;
    const uint64_t next_ms = is_unanimous ? minus_u64(complete_ms, REPORT_AGE_MAX_MS + SLACK_MS)
                                          : minus_u64(facts->now_ms, facts->horizon_delay_ms);

    if (last_ms > facts->now_ms)
        return facts->now_ms;
    /* The horizon stays until it can pass the time of the first anchor (`began_ms`), so that
     * records from before that anchor also get the full delay to arrive. */
    return facts->base->number > 0 && next_ms > facts->base->began_ms && next_ms > last_ms
               ? next_ms
               : last_ms;
}
