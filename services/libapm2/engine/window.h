/*
 * window - how many bundles of one key are under way at a time.
 *
 * Pure. As in TCP's congestion control, the window grows while outcomes come quickly, and is halved
 * when they are late or a node is busy. The excess then waits in the client, where it costs the
 * cluster nothing, shares fuller bundles, and does not stand in front of a renewal.
 */
#ifndef APM2_WINDOW_H
#define APM2_WINDOW_H

#include "services/libapm2/base/timing.h"

#define WINDOW_MIN 2u
#define WINDOW_INITIAL 16u
#define WINDOW_MAX 1024u
/* An outcome is late once it takes this much longer than twice the unloaded time. */
#define WINDOW_QUEUE_MS 400u

struct window {
    uint32_t size, n_used;
    uint32_t n_quick;     /* outcomes since it last grew */
    uint64_t halved_ms;   /* 0: not lately, so it doubles with each round trip */
    uint64_t unloaded_ms; /* 0: not known */
    uint64_t latency_ms;  /* smoothed */
    uint64_t news_ms;     /* of the last outcome or BUSY */
};

static inline bool window_is_open(const struct window *window)
{
    return window->n_used < window->size;
}

/* `sent_ms` is when the bundle entered the window. Those from before a halving cause no other. */
void window_on_outcome(struct window *window, uint64_t sent_ms, uint64_t now_ms);
void window_on_busy(struct window *window, uint64_t sent_ms, uint64_t now_ms);
/* A bundle's caller has stopped waiting, but the cluster may still have the bundle. */
void window_on_abandoned(struct window *window, uint64_t sent_ms, uint64_t now_ms);

#endif
