#include "services/consensus/peers/serve_budget.h"

#include "common/pure/base/bucket.h"

constexpr uint64_t SECOND_US = 1000000;

bool serve_budget_allows_range(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms)
{
    return budget->paid_us[peer] < now_ms * 1000 + SERVE_RANGES_AHEAD_S * SECOND_US;
}

bool serve_budget_allows_block(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms)
{
    return budget->paid_us[peer] < now_ms * 1000 + SERVE_BLOCKS_AHEAD_S * SECOND_US;
}

bool serve_budget_allows_history(const struct serve_budget *budget, uint32_t peer, uint64_t now_ms)
{
    return budget->paid_us[peer] < now_ms * 1000 + SECOND_US / 10;
}

void serve_budget_charge(struct serve_budget *budget, uint32_t peer, const struct serve_cost *cost,
                         uint64_t now_ms)
{
    uint64_t *paid_us = &budget->paid_us[peer];
    uint64_t bytes_per_s = cost->is_idle ? SERVE_IDLE_BYTES_PER_S : SERVE_BYTES_PER_S;
    uint64_t bytes = cost->bytes + (uint64_t)cost->n_reads * SERVE_READ_BYTES +
                     (uint64_t)cost->n_blocks * SERVE_BLOCK_BYTES;

    *paid_us = bucket_paid_at_us(*paid_us, bytes * SECOND_US / bytes_per_s, now_ms * 1000);
}
