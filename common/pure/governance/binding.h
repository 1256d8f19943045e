/*
 * binding - ties a proposal to the T0 keys and threshold under which it was made.
 *
 * Pure. The events that T0 approves are frozen, and released programs sign and verify them. So the
 * binding is a mark in a field that all of them have: the milliseconds of `expires_at_ms` within
 * its minute are a hash of the T0 set and that minute. The signatures cover the field, so nobody
 * can remove the mark. A proposal that lives for minutes is marked within its second instead.
 *
 * Execution does not ask for a mark. It only discounts T0's approvals of a proposal that has the
 * mark of a replaced set. One unmarked expiry in 60,000 has such a mark by chance, and that
 * proposal has to be made again. Chance never lets a bound proposal pass.
 */
#ifndef APM2_BINDING_H
#define APM2_BINDING_H

#include "common/pure/base/ids.h"

/* Marking would take too much from a shorter life. */
#define BINDING_LIFE_MIN_MS 10000u

struct binding {
    struct hash t0; /* the digest of the set */
    uint64_t at_ms; /* no proposal was made under the set after this time */
};

/* Has a proposal with this expiry the mark of the set? */
bool binding_holds(const struct binding *binding, uint64_t expires_at_ms);

/* The latest marked expiry up to `latest_ms`, for a proposal that is made at `at_ms`. It is less
 * than two minutes earlier, or two seconds if the life is below half an hour. Returns `latest_ms`
 * for a life below BINDING_LIFE_MIN_MS. */
uint64_t binding_expiry(const struct binding *binding, uint64_t latest_ms);

#endif
