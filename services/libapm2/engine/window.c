#include "services/libapm2/engine/window.h"

constexpr unsigned UNLOADED_MAX_MS = 1000;
constexpr unsigned CAUTIOUS_MS = 10000;

static void halve(struct window *window, uint64_t sent_ms, uint64_t now_ms)
{
    if (sent_ms < window->halved_ms)
        return;
    window->size = window->size / 2 > WINDOW_MIN ? window->size / 2 : WINDOW_MIN;
    window->n_quick = 0;
    window->halved_ms = now_ms;
}

static bool is_late(const struct window *window, uint64_t latency_ms)
{
    return latency_ms > 2 * window->unloaded_ms + WINDOW_QUEUE_MS;
}

/* An outage makes the outcome of a quiet caller late too, and is no reason to hold it back. */
static bool is_in_use(const struct window *window)
{
    return 2 * window->n_used >= window->size;
}

uint32_t window_places(size_t n_events)
{
    size_t n = (n_events + WINDOW_PLACE_EVENTS - 1) / WINDOW_PLACE_EVENTS;

    return n < WINDOW_BUNDLE_PLACES_MAX ? (uint32_t)n : WINDOW_BUNDLE_PLACES_MAX;
}

static void grow(struct window *window)
{
    if ((is_in_use(window) || window->size < WINDOW_INITIAL) && window->size < WINDOW_MAX &&
        (window->halved_ms == 0 || ++window->n_quick >= window->size)) {
        window->size++;
        window->n_quick = 0;
    }
}

void window_on_outcome(struct window *window, uint32_t n_places, uint64_t sent_ms, uint64_t now_ms)
{
    uint64_t latency_ms = now_ms - sent_ms + 1;

    window->news_ms = now_ms;
    window->latency_ms = (3 * window->latency_ms + latency_ms) / 4;
    if (window->unloaded_ms == 0 || latency_ms < window->unloaded_ms)
        window->unloaded_ms = latency_ms;
    else if (window->size == WINDOW_MIN && window->unloaded_ms < UNLOADED_MAX_MS)
        window->unloaded_ms +=
            (latency_ms - window->unloaded_ms) / 32; /* the path may be longer now */
    if (now_ms > window->halved_ms + CAUTIOUS_MS)
        window->halved_ms = 0;
    if (is_late(window, latency_ms)) {
        window_on_abandoned(window, sent_ms, now_ms);
        return;
    }
    for (uint32_t i = 0; i < n_places; i++)
        grow(window);
}

void window_on_busy(struct window *window, uint64_t sent_ms, uint64_t now_ms)
{
    window->news_ms = now_ms;
    if (is_in_use(window))
        halve(window, sent_ms, now_ms);
}

void window_on_abandoned(struct window *window, uint64_t sent_ms, uint64_t now_ms)
{
    if (is_in_use(window) && is_late(window, now_ms - sent_ms))
        halve(window, sent_ms, now_ms);
}
