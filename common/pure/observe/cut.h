/*
 * cut - says which records an anchor covers, and how far it may move the horizon.
 *
 * Pure. A *cut* lists the feeds that an anchor advances, each with its new signed head. A
 * *manifest* describes the result: the position of every feed, and the hashes of the merged state.
 * The proposer of an anchor encodes the cut, and every node decodes it to compute that state.
 *
 * A report that first reaches an anchor with a stamp before the previous anchor's *horizon* has no
 * effect. The state can therefore forget the removals and additions from before the horizon.
 */
#ifndef APM2_OBSERVE_CUT_H
#define APM2_OBSERVE_CUT_H

#include "common/pure/observe/entry.h"

enum anchored_flag {
    /* The feed has forked and no quorum has the same branch, so its later records do not count. */
    ANCHORED_CLOSED = 1,
    ANCHORED_OLDEST = 2,  /* its author has retired all its earlier feeds of this namespace */
    ANCHORED_UNMOVED = 4, /* in a cut: the feed is listed only for its flags; its size stays */
};

/* One feed in a cut or a manifest. */
struct anchored {
    struct hash id;
    uint64_t flags;
    struct span head_bytes;
    struct wire_feed_head head;
    struct feed_edge edge;
};

bool anchored_decode(struct span bytes, struct anchored *ret_feed);
/* These two check that all feeds are well-formed and sorted by id. */
bool cut_decode(struct span bytes, struct wire_feed_cut *ret_cut);
bool manifest_decode(struct span bytes, struct wire_feed_manifest *ret_manifest);
/* Decodes the next feed, or returns false at the end. Start with *cursor = 0. */
bool anchored_next(const struct blobs *feeds, size_t *cursor, struct anchored *ret_feed);
struct hash manifest_id(struct span bytes);
/* Returns the Merkle root over the buckets' roots, which is an anchor's `state`. */
struct hash manifest_state(const struct wire_feed_manifest *manifest);

/* One feed in a *sealed* cut. Such a cut omits the names of namespaces, because proofs show it to
 * the readers of any namespace. */
struct sealed {
    struct hash id;
    uint64_t flags;
    struct wire_feed_head head; /* without its namespace */
};

/* The most bytes that a feed takes in a cut in addition to its head. */
#define CUT_FEED_EXTRA_BYTES 48u
#define CUT_FEED_BYTES_MAX (FEED_HEAD_BYTES_MAX + CUT_FEED_EXTRA_BYTES)
#define CUT_FEEDS_MAX 512u

/* Encodes a valid head as one feed of a cut, and returns the size. */
size_t cut_feed_encode(struct span head, uint64_t flags, bool is_sealed,
                       uint8_t out[CUT_FEED_BYTES_MAX]);
/* Checks that all feeds are well-formed and sorted by id. */
bool sealed_cut_decode(struct span bytes, struct wire_sealed_cut *ret_cut);
/* Decodes the next feed, or returns false at the end. Start with *cursor = 0. */
bool sealed_next(const struct blobs *feeds, size_t *cursor, struct sealed *ret_feed);
/* Puts the namespace back, and encodes the feed as in an unsealed cut. Returns the size, or 0 if
 * that does not give a valid head with the feed's id. */
size_t sealed_restore(const struct sealed *feed, struct span space,
                      uint8_t out[CUT_FEED_BYTES_MAX]);

struct horizon_facts {
    /* The manifest of the previous anchor. */
    const struct wire_feed_manifest *base;
    uint64_t now_ms;
    uint64_t horizon_delay_ms; /* the setting observation_horizon */
    uint64_t
        /* The stamp of this node's first record that the cut omits; UINT64_MAX: it omits none. */
        own_omitted_ms;
};
/* These return the range of horizons that a validator signs. With only a quorum's signatures, the
 * horizon stays `horizon_delay_ms` behind, because the other nodes may hold records that nobody has
 * seen. If all validators sign, no node holds any back, and the horizon may be a few minutes
 * old. */
uint64_t horizon_lowest_ms(const struct horizon_facts *facts);
uint64_t horizon_highest_ms(const struct horizon_facts *facts, bool is_unanimous);

#endif
