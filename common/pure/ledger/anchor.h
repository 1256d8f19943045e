/*
 * anchor - where the ledger stands after one block: all that is needed to verify the blocks above
 * it without those below.
 *
 * Pure. An anchor needs no signature. Its heads give the state root, which later blocks cite under
 * a quorum's signatures, and the next block names `block` as its parent.
 *
 * An anchor record is msgpack: height, block, authority root, time, and an array of heads by name.
 * A head is [name, made_at, records, chain, leaves, the hashes of its tree's edge, lowest first].
 */
#ifndef APM2_LEDGER_ANCHOR_H
#define APM2_LEDGER_ANCHOR_H

#include "common/pure/base/err.h"
#include "common/pure/ledger/ledger.h"

/* A head has at most 64 hashes of its tree's edge. */
static_assert(ANCHOR_BYTES_MAX >= NAMESPACES_MAX * (2u * KIB + 256u), "any anchor fits");

/* Consensus stores an anchor whenever the work since genesis (replica_work) passes a multiple of
 * this, which is every few MiB. */
#define ANCHOR_WORK 16384u

/* About 140 KB: not for the stack. */
struct anchor {
    uint64_t height; /* 0: genesis, and the other fields mean nothing */
    struct hash block;
    struct hash authority_root;
    uint64_t time_ms; /* of the block */
    struct ledger ledger;
};

struct hash anchor_state_root(const struct anchor *anchor);

/* The number of the namespace's first record above the anchor. */
uint64_t anchor_first_seq(const struct anchor *anchor, struct span space);

/* `out` has ANCHOR_BYTES_MAX. Returns the size of the anchor record. */
size_t anchor_encode(const struct anchor *anchor, uint8_t *out);

/* False: the bytes are no anchor record above genesis, and `ret_anchor` is unusable. */
[[nodiscard]] bool anchor_decode(struct span bytes, struct anchor *ret_anchor);

#endif
