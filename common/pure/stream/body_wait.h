/*
 * body_wait - for how long a stream waits for the validator that sends its large items.
 *
 * Pure. A wait begins when the others have confirmed an item's digest. Each wait may take a short
 * grace period. What it takes beyond that adds up, so a sender cannot slow a stream down by sending
 * each body just before the time-out. Zero the struct for a new sender.
 */
#ifndef APM2_BODY_WAIT_H
#define APM2_BODY_WAIT_H

#include "common/pure/base/ids.h"

struct body_wait {
    bool is_waiting;
    uint64_t grace_until_ms;
    uint64_t late_ms; /* of all earlier waits */
};

/* Begins a wait for a body of this size, unless one is under way. Returns when to give up. */
uint64_t body_wait_begin(struct body_wait *wait, uint64_t size, uint64_t now_ms);
/* The body has come, or is not needed any more. Does nothing if no wait is under way. */
void body_wait_end(struct body_wait *wait, uint64_t now_ms);

#endif
