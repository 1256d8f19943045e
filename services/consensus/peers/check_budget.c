#include "services/consensus/peers/check_budget.h"

#include "common/pure/base/bucket.h"

#define CHECK_US (1000000u / CHECKS_PER_S)

bool check_budget_allows(const struct check_budget *budget, uint32_t peer, uint64_t now_ms)
{
    return budget->paid_us[peer] < now_ms * 1000 + CHECKS_AT_ONCE * CHECK_US;
}

void check_budget_charge(struct check_budget *budget, uint32_t peer, uint64_t now_ms)
{
    budget->paid_us[peer] = bucket_paid_at_us(budget->paid_us[peer], CHECK_US, now_ms * 1000);
}

void check_budget_give_back(struct check_budget *budget, uint32_t peer)
{
    uint64_t *paid_us = &budget->paid_us[peer];

    *paid_us = *paid_us > CHECKS_BACK * CHECK_US ? *paid_us - CHECKS_BACK * CHECK_US : 0;
}
