/*
 * cut - which records an anchor covers, and how far it may move the horizon.
 *
 * Pure. Whatever first reaches an anchor with a stamp before the last anchor's horizon is void.
 * That is what allows the state to forget removals and counted additions.
 */
#ifndef APM2_OBSERVE_CUT_H
#define APM2_OBSERVE_CUT_H

#include "common/pure/observe/entry.h"

enum anchored_flag {
    ANCHORED_CLOSED =
        1, /* the feed is forked, no quorum has one branch, and no later record counts */
    ANCHORED_OLDEST = 2,  /* its author has retired all its earlier feeds of the namespace */
    ANCHORED_UNMOVED = 4, /* in a cut: the head only names the feed, whose size stays */
};

struct anchored {
    struct hash id;
    uint64_t flags;
    struct span head_bytes;
    struct wire_feed_head head;
    struct feed_edge edge;
};

bool anchored_decode(struct span bytes, struct anchored *ret_feed);
/* These check the form of all feeds, and their order. */
bool cut_decode(struct span bytes, struct wire_feed_cut *ret_cut);
bool manifest_decode(struct span bytes, struct wire_feed_manifest *ret_manifest);
/* Start with *cursor = 0. */
bool anchored_next(const struct blobs *feeds, size_t *cursor, struct anchored *ret_feed);
struct hash manifest_id(struct span bytes);
/* The root over the roots of the buckets: an anchor's `state`. */
struct hash manifest_state(const struct wire_feed_manifest *manifest);

/* A sealed cut names its feeds by their ids, because proofs show it to readers of any namespace. */
struct sealed {
    struct hash id;
    uint64_t flags;
    struct wire_feed_head head; /* without its namespace */
};

/* The most that a feed takes in a cut beside its head, including its frame in the list. */
#define CUT_FEED_EXTRA_BYTES 48u
#define CUT_FEED_BYTES_MAX (FEED_HEAD_BYTES_MAX + CUT_FEED_EXTRA_BYTES)
#define CUT_FEEDS_MAX 512u

/* Encodes a valid head as a feed of a cut, and returns the size. */
size_t cut_feed_encode(struct span head, uint64_t flags, bool is_sealed,
                       uint8_t out[CUT_FEED_BYTES_MAX]);
/* Checks the form of all feeds, and their order. */
bool sealed_cut_decode(struct span bytes, struct wire_sealed_cut *ret_cut);
/* Start with *cursor = 0. */
bool sealed_next(const struct blobs *feeds, size_t *cursor, struct sealed *ret_feed);
/* Encodes the feed as an open cut has it. Returns 0 unless this namespace gives a valid head with
 * the feed's id. */
size_t sealed_restore(const struct sealed *feed, struct span space,
                      uint8_t out[CUT_FEED_BYTES_MAX]);

struct horizon_facts {
    const struct wire_feed_manifest *base;
    uint64_t now_ms;
    uint64_t patience_ms; /* the setting observation_horizon */
    uint64_t own_left_ms; /* stamp of this node's first record outside the cut; UINT64_MAX: none */
};
/* The horizons that a validator signs. A quorum waits `patience_ms` for what other nodes may hold.
 * If all validators sign, nobody holds anything back, and the horizon follows within minutes. */
uint64_t horizon_lowest_ms(const struct horizon_facts *facts);
uint64_t horizon_highest_ms(const struct horizon_facts *facts, bool is_unanimous);

#endif
