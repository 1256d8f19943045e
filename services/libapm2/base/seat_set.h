/*
 * seat_set - a set of a panel's seats, with one bit for each.
 */
#ifndef APM2_SEAT_SET_H
#define APM2_SEAT_SET_H

#include <stdint.h>

static inline uint64_t seat_bit(uint32_t seat)
{
    return UINT64_C(1) << seat;
}

static inline uint32_t seats_count(uint64_t seats)
{
    return (uint32_t)__builtin_popcountll(seats);
}

/* Of a set that is not empty. */
static inline uint32_t seats_first(uint64_t seats)
{
    return (uint32_t)__builtin_ctzll(seats);
}

static inline bool seats_have(uint64_t seats, uint32_t seat)
{
    return (seats & seat_bit(seat)) != 0;
}

#endif
