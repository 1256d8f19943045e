/*
 * lease_time - when a lease ends, for its holder and for everybody else.
 *
 * Pure. Times are block times, in Unix milliseconds.
 */
#ifndef APM2_AUTHORITY_LEASE_TIME_H
#define APM2_AUTHORITY_LEASE_TIME_H

#include "services/consensus/authority/state/state.h"

/* When a lease ends that the act grants or renews for this long. */
static inline uint64_t lease_end_after(const struct act *act, uint64_t ttl_ms)
{
    return act->time_ms > UINT64_MAX - ttl_ms ? UINT64_MAX : act->time_ms + ttl_ms;
}

/* A leader's clock may be ahead of the others. The holder keeps its lease until `expires_at_ms` by
 * its own clock, so others have to wait for longer: until this time. */
uint64_t lease_free_after(const struct authority *authority, uint64_t expires_at_ms);

/* When a block has to end the lease, or to give it grace. */
uint64_t lease_due_ms(const struct authority *authority, const struct lease *lease);

/* By its own time, or with the capability that pays for it. */
bool lease_has_run_out(const struct authority *authority, const struct lease *lease,
                       uint64_t time_ms);
/* It has run out, or its session has. */
bool lease_is_over(const struct authority *authority, const struct lease *lease, uint64_t time_ms);

/* When its holder stops: its session counts, too. 0: the session
 * has ended, or the lease was released with its capability. */
uint64_t lease_end(const struct authority *authority, const struct lease *lease);

/* A recall keeps the resource for this long, and a claim may be ordered just before it. */
static inline uint64_t lease_own_ttl_ms(const struct lease *lease)
{
    return lease->claim_ttl_ms != 0 ? lease->claim_ttl_ms
                                    : lease->expires_at_ms - lease->renewed_at_ms;
}

struct lease_hand_over {
    uint64_t free_ms; /* when others get the resource, unless there is an outage */
    uint64_t over_ms; /* when no grace can keep the lease any more; UINT64_MAX: a block decides */
};

/* By its own time alone. */
struct lease_hand_over lease_own_hand_over(const struct authority *authority,
                                           const struct lease *lease);
/* `end_ms` is its lease_end. */
struct lease_hand_over lease_hand_over(const struct authority *authority, const struct lease *lease,
                                       uint64_t end_ms);

#endif
