/*
 * tip_history - how far the chain had come some seconds ago, which tells how late a validator is.
 *
 * Pure. A distance in blocks would not tell that: one block may take a narrow line a minute.
 * Times are monotonic milliseconds.
 */
#ifndef APM2_TIP_HISTORY_H
#define APM2_TIP_HISTORY_H

#include <stdint.h>

constexpr uint32_t TIP_SAMPLES = 32;

/* All zero at the start. */
struct tip_history {
    uint64_t n;
    struct tip_sample {
        uint64_t at_ms, height;
    } samples[TIP_SAMPLES]; /* a ring */
};

/* The samples are spaced so that they reach back at least `reach_ms`. */
void tip_history_note(struct tip_history *history, uint64_t height, uint64_t now_ms,
                      uint64_t reach_ms);
/* The height that was known to be committed `age_ms` ago; 0: the history is younger. */
uint64_t tip_history_at(const struct tip_history *history, uint64_t age_ms, uint64_t now_ms);

#endif
