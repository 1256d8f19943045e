/*
 * history - what a node asks its peers about the blocks below its floor, and when it believes them.
 *
 * Pure. Hashes tie old blocks and their outcomes to the node's own floor. Two values escape them:
 * the authority root of a block that no later header cites, and the time of an anchor. So the other
 * peers are asked for these, as *stamps*. A stamp counts if f of them confirm it, or if none of
 * them contradicts it.
 */
#ifndef APM2_FETCH_HISTORY_H
#define APM2_FETCH_HISTORY_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* The numbers are on the wire. */
enum history_kind {
    HISTORY_ANCHOR, /* the newest anchor below `last`, or no bytes for genesis */
    HISTORY_BLOCKS, /* some blocks from `first` up to `last`, as in history_source.h */
    HISTORY_STAMPS, /* of the heights from `first` to `last`, as far as the peer has them */
};

struct history_stamp {
    struct hash authority_root;
    uint8_t time_ms[8]; /* big endian */
};

struct history_stamp history_stamp_of(const struct hash *authority_root, uint64_t time_ms);

/* The caller sets the first three members, and zeroes the rest. */
struct stamp_tally {
    uint64_t first;
    uint32_t n;
    struct history_stamp claimed[RANGE_BLOCKS_MAX];
    uint8_t n_confirmed[RANGE_BLOCKS_MAX];
    bool is_disputed[RANGE_BLOCKS_MAX];
};

/* Once for each peer but the one that has claimed them. Any bytes are fine. */
void stamp_tally_hear(struct stamp_tally *tally, uint64_t first, struct span stamps);
/* True if no further answer can change the result. */
bool stamp_tally_is_confirmed(const struct stamp_tally *tally, uint32_t n_faulty);
/* The first height whose stamp does not count, or 0. */
uint64_t stamp_tally_doubted(const struct stamp_tally *tally, uint32_t n_faulty);

#endif
