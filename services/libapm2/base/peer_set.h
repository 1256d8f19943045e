/*
 * peer_set - a set of a panel's peers, with one bit for each.
 */
#ifndef APM2_PEER_SET_H
#define APM2_PEER_SET_H

#include <stdint.h>

static inline uint64_t peer_bit(uint32_t peer)
{
    return UINT64_C(1) << peer;
}

static inline uint32_t peer_set_count(uint64_t peers)
{
    return (uint32_t)__builtin_popcountll(peers);
}

/* Of a set that is not empty. */
static inline uint32_t peer_set_first(uint64_t peers)
{
    return (uint32_t)__builtin_ctzll(peers);
}

static inline bool peer_set_has(uint64_t peers, uint32_t peer)
{
    return (peers & peer_bit(peer)) != 0;
}

#endif
