/*
 * retries - finds out whether the client of a connection has another gateway to go to.
 *
 * Pure. A client that was sent away and has another gateway repeats its call there. One that has
 * none brings the same call back, again and again. One call at a time is followed, and what it
 * shows holds for the connection's other calls too.
 */
#ifndef APM2_GATEWAY_RETRIES_H
#define APM2_GATEWAY_RETRIES_H

#include <stdint.h>

/* The balancer of a busy client picks one of two gateways as if by chance. One call in a million
 * meets the same one so often. */
#define RETRIES_MIN 20u
#define RETRIES_MIN_MS 250u
/* jetcd pauses for 500 ms before it repeats a call. */
#define RETRIES_PAUSE_MAX_MS 700u
/* After this time without a refusal, the other gateways get a new chance. */
#define RETRIES_MEMORY_MS 30000u

/* A retry has the deadline of the first attempt, whereas a new call has a later one. */
struct retried_call {
    uint64_t digest;
    uint64_t deadline_ms; /* 0: none */
};

/* Zeroed, it knows nothing. */
struct retries {
    struct retried_call call;
    uint64_t first_ms, last_ms; /* when it was sent away */
    uint32_t n_returns;
    bool is_away;
    bool is_stuck;
};

void retries_note_refusal(struct retries *retries, struct retried_call call, uint64_t now_ms);
void retries_note_arrival(struct retries *retries, struct retried_call call, uint64_t now_ms);
/* Whether the client has shown that no other gateway serves it. */
bool retries_is_stuck(const struct retries *retries, uint64_t now_ms);

#endif
