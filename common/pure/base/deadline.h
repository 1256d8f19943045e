/*
 * deadline - compares and adds times in milliseconds.
 *
 * Use these to compute when to wake next. UINT64_MAX means never, and stays so in a sum.
 */
#ifndef APM2_DEADLINE_H
#define APM2_DEADLINE_H

#include <stdint.h>

/* Saturates, so that a wait for ever stays one. */
static inline uint64_t after_ms(uint64_t at_ms, uint64_t span_ms)
{
    return span_ms > UINT64_MAX - at_ms ? UINT64_MAX : at_ms + span_ms;
}

#endif
