/*
 * piece - a part of a definition's or a payload's bytes, by offset, and sorted lists of pieces.
 */
#ifndef APM2_SCHEMA_PIECE_H
#define APM2_SCHEMA_PIECE_H

#include "common/pure/base/ids.h"

struct piece {
    uint16_t at, size;
};

static inline struct span piece_span(const uint8_t *base, struct piece piece)
{
    return span_of(base + piece.at, piece.size);
}

static inline struct piece piece_of(const uint8_t *base, struct span part)
{
    return (struct piece){(uint16_t)(part.data - base), (uint16_t)part.size};
}

/* In the order of value_compare, with n log n comparisons at worst. False: two are equal. */
bool pieces_sort(const uint8_t *base, struct piece *pieces, uint32_t n);
bool pieces_contain(const uint8_t *base, const struct piece *sorted, uint32_t n,
                    struct span wanted);

#endif
