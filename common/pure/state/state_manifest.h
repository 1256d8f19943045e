/*
 * state_manifest - what names a saved state: its place in the chain, and the hash of each piece.
 *
 * Pure. The executed state after a block is one canonical string of bytes, cut into pieces of
 * STATE_PIECE_BYTES; only the last piece may be shorter. The hash of the manifest is the state's
 * id, so a reader that trusts an id can check each piece by itself.
 */
#ifndef APM2_STATE_MANIFEST_H
#define APM2_STATE_MANIFEST_H

#include "common/pure/wire/wire.h"

#define STATE_MANIFEST_BYTES_MAX (STATE_PIECES_MAX * sizeof(struct hash) + 256u)

/* The spans borrow from the bytes that were decoded. */
struct state_manifest {
    struct hash id;
    struct span bytes; /* the state_manifest record */
    struct hash chain;
    uint64_t height;
    struct hash block;
    struct hash state_root;
    uint64_t time_ms; /* of the block */
    uint64_t rules;   /* of the block; they determine the form of the pieces */
    uint64_t size;    /* of all pieces together */
    uint32_t n_pieces;
    struct span pieces; /* their hashes */
};

/* False: it is no manifest, or its size and number of pieces disagree. To make one, encode a
 * struct wire_state_manifest. */
bool state_manifest_decode(struct span bytes, struct state_manifest *ret_manifest);

struct hash state_piece_hash(struct span piece);
/* Pieces count from 0. MUST: the manifest has this one. */
size_t state_piece_size(const struct state_manifest *manifest, uint32_t number);
/* False also for a number that the manifest does not have. */
bool state_piece_is_right(const struct state_manifest *manifest, uint64_t number,
                          struct span piece);

#endif
