#include "common/pure/state/state_manifest.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

bool state_manifest_decode(struct span bytes, struct state_manifest *ret_manifest)
{
    struct wire_state_manifest record;

    if (wire_decode_as(WIRE_state_manifest, bytes, &record) != WIRE_OK)
        return false;
    uint64_t n_pieces = record.pieces.size / sizeof(struct hash);
    if (record.height == 0 || record.height > INT64_MAX || record.size == 0 ||
        (record.size - 1) / STATE_PIECE_BYTES + 1 != n_pieces)
        return false;
    *ret_manifest = (struct state_manifest){
        .id = hash_tagged("apm2/state-manifest/1", &bytes, 1),
        .bytes = bytes,
        .chain = record.chain,
        .height = record.height,
        .block = record.block,
        .state_root = record.state_root,
        .time_ms = record.time_ms,
        .rules = record.rules,
        .size = record.size,
        .n_pieces = (uint32_t)n_pieces,
        .pieces = record.pieces,
    };
    return true;
}

struct hash state_piece_hash(struct span piece)
{
    return hash_tagged("apm2/state-piece/1", &piece, 1);
}

size_t state_piece_size(const struct state_manifest *manifest, uint32_t number)
{
    MUST(number < manifest->n_pieces);
    uint64_t left = manifest->size - (uint64_t)number * STATE_PIECE_BYTES;

    return left < STATE_PIECE_BYTES ? (size_t)left : STATE_PIECE_BYTES;
}

bool state_piece_is_right(const struct state_manifest *manifest, uint64_t number, struct span piece)
{
    if (number >= manifest->n_pieces || piece.size != state_piece_size(manifest, (uint32_t)number))
        return false;
    const struct hash hash = state_piece_hash(piece);
    return memcmp(manifest->pieces.data + number * sizeof(hash), hash.b, sizeof(hash)) == 0;
}
