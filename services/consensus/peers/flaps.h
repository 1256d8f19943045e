/*
 * flaps - whether a validator keeps going away and coming back.
 *
 * Pure. Each absence may be too short for an alert, and each return looks like a recovery. A
 * validator flaps once it has come back FLAPS_LEAST times within FLAPS_PERIOD_MS. That ends when it
 * has stayed for half as long again as the longest time between these returns. Times are monotonic.
 */
#ifndef APM2_FLAPS_H
#define APM2_FLAPS_H

#include <stdint.h>

constexpr uint32_t FLAPS_LEAST = 4;
constexpr uint32_t FLAPS_PERIOD_MS = 300000;

/* All zero at the start. */
struct flaps {
    uint32_t n;                        /* returns since it last stayed */
    uint64_t returned_ms[FLAPS_LEAST]; /* the last of them, the newest first */
};

void flaps_note_return(struct flaps *flaps, uint64_t now_ms);
/* How often it has come back; 0: it does not flap. */
uint32_t flaps_count(const struct flaps *flaps, uint64_t now_ms);

#endif
