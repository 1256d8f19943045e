/*
 * bucket - a token bucket: a rate per second, and at most one second's worth at once.
 *
 * Pure; the caller brings the time.
 */
#ifndef APM2_BUCKET_H
#define APM2_BUCKET_H

#include "common/pure/base/ids.h"

#define BUCKET_RATE_MAX (1ull << 40)

struct bucket {
    uint64_t per_s; /* at most BUCKET_RATE_MAX */
    uint64_t tokens;
    uint64_t filled_us; /* tokens are counted up to here */
};

static inline struct bucket bucket_full(uint64_t per_s, uint64_t now_us)
{
    return (struct bucket){per_s, per_s, now_us};
}

static inline void bucket_fill(struct bucket *bucket, uint64_t now_us)
{
    uint64_t passed_us = now_us > bucket->filled_us ? now_us - bucket->filled_us : 0;
    if (passed_us >= 1000000) {
        *bucket = bucket_full(bucket->per_s, now_us);
        return;
    }
    uint64_t gained = passed_us * bucket->per_s / 1000000;
    if (gained == 0)
        return; /* the remaining time counts for the next token */
    bucket->filled_us += gained * 1000000 / bucket->per_s;
    bucket->tokens += gained;
    if (bucket->tokens > bucket->per_s)
        bucket->tokens = bucket->per_s;
}

/* False: there are not enough tokens, and none is taken. */
static inline bool bucket_take(struct bucket *bucket, uint64_t n, uint64_t now_us)
{
    bucket_fill(bucket, now_us);
    if (bucket->tokens < n)
        return false;
    bucket->tokens -= n;
    return true;
}

/* For costs that are known only afterwards, so that they cannot be refused: the time at which all
 * is paid off, with this cost. Time that passed without debt earns nothing. */
static inline uint64_t bucket_paid_at_us(uint64_t paid_us, uint64_t cost_us, uint64_t now_us)
{
    return (paid_us > now_us ? paid_us : now_us) + cost_us;
}

#endif
