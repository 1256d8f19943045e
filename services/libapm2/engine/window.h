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

/* The window's size is counted in places. */
#define WINDOW_MIN 2u
#define WINDOW_INITIAL 16u
#define WINDOW_MAX 1024u
#define WINDOW_BUNDLE_PLACES_MAX 4u
#define WINDOW_PLACE_EVENTS 25u
/* An outcome is late once it takes this much longer than twice the unloaded time. */
#define WINDOW_QUEUE_MS 400u

struct window {
    uint32_t size, n_used;
    uint32_t n_quick;     /* places with a quick outcome since it last grew */
    uint64_t halved_ms;   /* 0: not lately, so it doubles with each round trip */
    uint64_t unloaded_ms; /* 0: not known */
    uint64_t latency_ms;  /* smoothed */
    uint64_t news_ms;     /* of the last outcome or BUSY */
};

static inline bool window_is_open(const struct window *window)
{
    return window->n_used < window->size;
}

/* A full bundle costs the cluster several times as much as a single event. If it took one place, a
 * hundred clients could send more in their first windows than is executed within their timeouts. */
uint32_t window_places(size_t n_events);

/* `sent_ms` is when the bundle entered the window. Those from before a halving cause no other. */
void window_on_outcome(struct window *window, uint32_t n_places, uint64_t sent_ms, uint64_t now_ms);
void window_on_busy(struct window *window, uint64_t sent_ms, uint64_t now_ms);
/* A bundle's caller has stopped waiting, but the cluster may still have the bundle. */
void window_on_abandoned(struct window *window, uint64_t sent_ms, uint64_t now_ms);

#endif
