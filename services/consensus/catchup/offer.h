/*
 * offer - OFFER_RANGE: blocks that this node's apm2-anti-entropy fetched for it.
 *
 * One offer is held at a time and taken when the log of committed blocks has room; the reply
 * is the credit for the next. Everything in it is checked as if the peer had sent it here.
 * Without offers consensus fetches blocks by itself (sync.h): it never waits for
 * anti-entropy.
 */
#ifndef APM2_OFFER_H
#define APM2_OFFER_H

#include "common/pure/wire/wire.h"
#include "services/consensus/clients/waiters.h"
#include "services/consensus/commit/commit_log.h"

struct offer_intake {
    struct client_ref client; /* of the offer held */
    uint8_t *frame;           /* nullptr: none is held */
    size_t size;
    uint64_t fed_ms;    /* when the last range was taken */
    uint64_t polled_ms; /* when anti-entropy last asked for our height */
};

/* Is one held that can be taken at once? */
static inline bool offer_is_due(const struct offer_intake *intake, const struct commit_log *log)
{
    return intake->frame != nullptr && !commit_log_is_busy(log);
}

#endif
