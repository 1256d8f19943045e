#include "services/gateway/server/flow.h"

#include "common/pure/base/limits.h"

constexpr uint64_t SECOND_US = 1000000;
#define WAITING_BYTES_MIN (UINT64_C(16) * MIB)

bool flow_fits(const struct flow *flow, const struct flow_limits *limits, enum flow_account account,
               uint64_t n_bytes)
{
    static const uint64_t quarters[FLOW_ACCOUNTS] = {
        [ACCOUNT_WAITING] = 8, [ACCOUNT_SMALL_BODIES] = 1, [ACCOUNT_LARGE_BODIES] = 1,
        [ACCOUNT_WORK] = 4,    [ACCOUNT_LASTING] = 8,      [ACCOUNT_MESSAGES] = 4,
        [ACCOUNT_BULK] = 4,    [ACCOUNT_PARKED] = 16,
    };
    uint64_t max = limits->n_bytes / 4 * quarters[account];

    if (account == ACCOUNT_WAITING && max < WAITING_BYTES_MIN)
        max = WAITING_BYTES_MIN;
    return flow->n_bytes[account] == 0 || flow->n_bytes[account] + n_bytes <= max;
}

static uint64_t cost_ns(const struct flow_limits *limits, uint64_t n)
{
    return (n < limits->rate ? n : limits->rate) * 1000 * SECOND_US / limits->rate;
}

void flow_spend(struct flow *flow, const struct flow_limits *limits, uint64_t n, uint64_t now_us)
{
    if (flow->paid_ns < 1000 * now_us)
        flow->paid_ns = 1000 * now_us;
    flow->paid_ns += cost_ns(limits, n);
}

/* When the caller is at most this far ahead of its rate. */
static uint64_t ahead_at_us(const struct flow *flow, uint64_t ahead_us)
{
    return flow->paid_ns / 1000 > ahead_us ? flow->paid_ns / 1000 - ahead_us : 0;
}

/* Large requests leave half of the burst to small ones. If those use the whole rate, a large one
 * still goes every two seconds. */
static uint64_t large_due_us(const struct flow *flow)
{
    const uint64_t yielding_us = ahead_at_us(flow, SECOND_US / 2);
    uint64_t insisting_us = ahead_at_us(flow, SECOND_US);

    if (insisting_us < flow->large_turn_us + 2 * SECOND_US)
        insisting_us = flow->large_turn_us + 2 * SECOND_US;
    return yielding_us < insisting_us ? yielding_us : insisting_us;
}

uint64_t flow_due_us(const struct flow *flow, const struct flow_limits *limits,
                     enum flow_queue queue, uint64_t size)
{
    const enum flow_account bodies =
        queue == FLOW_LARGE ? ACCOUNT_LARGE_BODIES : ACCOUNT_SMALL_BODIES;

    if (queue == FLOW_READY)
        return flow_fits(flow, limits, ACCOUNT_WORK, 0) ? 0 : FLOW_NEVER;
    if (queue != FLOW_INPUT &&
        (flow->n_requests >= limits->n_requests || !flow_fits(flow, limits, bodies, size)))
        return FLOW_NEVER;
    return queue == FLOW_LARGE ? large_due_us(flow)
                               : ahead_at_us(flow, SECOND_US - cost_ns(limits, 1) / 1000);
}
