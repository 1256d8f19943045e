/*
 * cut - says which records an anchor covers, and how far it may move the horizon.
 *
 * Pure. A *cut* lists the feeds that an anchor advances, each with its new *head*: the node's
 * signature on the feed's size and hash. A *manifest* describes the resulting state: how far every
 * feed is anchored, and the state's hashes. The proposer of an anchor encodes the cut, and every
 * node decodes it to compute that state.
 *
 * Each cut also sets the *horizon*. A report that is stamped before the horizon, and is not
 * anchored yet, will have no effect. The state can therefore forget the tombstones and the single
 * amounts from before the horizon.
 */
#ifndef APM2_OBSERVE_CUT_H
#define APM2_OBSERVE_CUT_H

#include "common/pure/observe/entry.h"

enum anchored_flag {
    /* The feed's node has signed two different branches and no quorum has the same one, so the
     * feed's later records do not count. */
    ANCHORED_CLOSED = 1,
    /* The node's earlier feeds of this namespace are dropped from the manifest, which makes this
     * one the oldest. */
    ANCHORED_OLDEST = 2,
    ANCHORED_UNMOVED = 4, /* in a cut: the feed is listed only for its flags; its size stays */
};

/* One feed in a cut or a manifest. */
struct anchored {
    struct hash id;
    uint64_t flags;
    struct span head_bytes;
    struct wire_feed_head head;
    struct feed_edge edge; /* in a manifest: the right edge of the anchored records' Merkle tree */
};

bool anchored_decode(struct span bytes, struct anchored *ret_feed);
/* cut_decode and manifest_decode also check that all feeds are well-formed and sorted by id. */
bool cut_decode(struct span bytes, struct wire_feed_cut *ret_cut);
bool manifest_decode(struct span bytes, struct wire_feed_manifest *ret_manifest);
/* Decodes the next feed, or returns false at the end. Start with *cursor = 0. */
bool anchored_next(const struct blobs *feeds, size_t *cursor, struct anchored *ret_feed);
struct hash manifest_id(struct span bytes);
/* Returns an anchor's `state`: the Merkle root over the roots of all buckets (entry_bucket). */
struct hash manifest_state(const struct wire_feed_manifest *manifest);

/* One feed in a *sealed* cut, the form that rules 5 use. It omits the names of namespaces, because
 * a proof shows the whole cut to a reader who may have access to only one of them. */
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

/* What a validator needs to know to check a proposed horizon. All times are wall-clock times. */
struct horizon_facts {
    /* The manifest of the previous anchor. */
    const struct wire_feed_manifest *base;
    uint64_t now_ms;
    uint64_t horizon_delay_ms; /* the setting observation_horizon */
    /* The time of this node's oldest own record that the cut omits; UINT64_MAX: it omits none. */
    uint64_t own_omitted_ms;
};
/* These functions return the lowest and the highest horizon that this validator signs.
 *
 * If only a quorum signs, the horizon stays `horizon_delay_ms` behind the clock, because the other
 * nodes may be cut off with records that nobody has seen. `is_unanimous` says that the anchor
 * requires the signatures of all validators. Each then checks that the cut has its own older
 * records, so the horizon may come within a few minutes of the clock. */
uint64_t horizon_lowest_ms(const struct horizon_facts *facts);
uint64_t horizon_highest_ms(const struct horizon_facts *facts, bool is_unanimous);

#endif
