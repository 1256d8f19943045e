/*
 * refresh_plan - when an issuer's keys are fetched.
 *
 * Pure. They are fetched every five minutes, and sooner after a failure. A token that no known key
 * fits asks for a fetch at once. Anybody can send such tokens, so these fetches have a rate limit.
 */
#ifndef APM2_GATEWAY_REFRESH_PLAN_H
#define APM2_GATEWAY_REFRESH_PLAN_H

#include <stdint.h>

#define REFRESH_EVERY_MS 300000u
#define REFRESH_RETRY_MS 30000u
#define REFRESH_DEMAND_COST_MS 10000u
#define REFRESH_DEMANDS_AT_ONCE 3u

/* Zeroed, a fetch is due. */
struct refresh_plan {
    uint64_t due_ms;
    uint64_t paid_ms; /* when all earlier demands are paid off */
};

static inline void refresh_plan_note(struct refresh_plan *plan, bool has_succeeded, uint64_t now_ms)
{
    plan->due_ms = now_ms + (has_succeeded ? REFRESH_EVERY_MS : REFRESH_RETRY_MS);
}

/* Makes a fetch due, unless the rate limit forbids it. */
static inline void refresh_plan_demand(struct refresh_plan *plan, uint64_t now_ms)
{
    const uint64_t paid_ms =
        (plan->paid_ms > now_ms ? plan->paid_ms : now_ms) + REFRESH_DEMAND_COST_MS;

    if (paid_ms > now_ms + (uint64_t)REFRESH_DEMANDS_AT_ONCE * REFRESH_DEMAND_COST_MS)
        return;
    plan->paid_ms = paid_ms;
    plan->due_ms = now_ms;
}

#endif
