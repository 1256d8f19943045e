/*
 * made_up_state - a saved state whose pieces are made-up bytes, for tests that do not load it.
 */
#ifndef APM2_TESTS_MADE_UP_STATE_H
#define APM2_TESTS_MADE_UP_STATE_H

#include <check.h>
#include <stdlib.h>

#include "common/pure/state/state_certificate.h"
#include "tests/support/fake_sig.h"

#define MADE_UP_PIECES_MAX 8u

struct made_up_state {
    struct wire_state_manifest record; /* the test sets all but `pieces` */
    uint8_t variant;                   /* another one gives other bytes */
    uint8_t bytes[MADE_UP_PIECES_MAX * sizeof(struct hash) + 256];
    struct state_manifest manifest;
};

/* Valid until the next call. */
static inline struct span made_up_piece(const struct made_up_state *state, uint32_t number)
{
    static uint8_t piece[STATE_PIECE_BYTES];
    uint64_t left = state->record.size - (uint64_t)number * STATE_PIECE_BYTES;
    size_t size = left < sizeof(piece) ? left : sizeof(piece);

    memset(piece, (int)(state->record.height + number), size);
    piece[0] = state->variant;
    return span_of(piece, size);
}

static inline const struct state_manifest *made_up_manifest(struct made_up_state *state)
{
    struct hash hashes[MADE_UP_PIECES_MAX];
    struct wire_state_manifest record = state->record;
    uint32_t n = 0;

    for (; (uint64_t)n * STATE_PIECE_BYTES < record.size; n++)
        hashes[n] = state_piece_hash(made_up_piece(state, n));
    record.pieces = span_of(hashes, n * sizeof(hashes[0]));
    size_t size = wire_encode(WIRE_state_manifest, &record, state->bytes, sizeof(state->bytes));
    ck_assert(state_manifest_decode(span_of(state->bytes, size), &state->manifest));
    return &state->manifest;
}

static inline struct validator_set made_up_set(uint64_t epoch)
{
    struct validator_set set = {.epoch = epoch, .n = 4, .check = fake_check};

    for (uint32_t i = 0; i < set.n; i++)
        set.keys[i] = fake_key(i);
    return set;
}

static inline struct sig made_up_signature(const struct validator_set *set, uint32_t signer,
                                           const struct hash *id)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_state(&set->chain, set->epoch, id, statement);

    return fake_sign(&set->keys[signer], span_of(statement, size));
}

static inline struct state_certificate made_up_certificate(const struct validator_set *set,
                                                           const struct hash *id, uint64_t signers)
{
    struct state_certificate certificate = {.epoch = set->epoch, .id = *id, .signers = signers};

    for (uint32_t i = 0; i < set->n; i++)
        certificate.sigs[i] = made_up_signature(set, i, id);
    return certificate;
}

#endif
