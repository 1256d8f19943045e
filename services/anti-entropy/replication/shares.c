#include "services/anti-entropy/replication/shares.h"

#include "common/platform/os/log.h"

constexpr unsigned SHARES_PERIOD_MS = 1000;

uint64_t shares_used(const struct shares *shares, uint32_t validator, enum feed_share share)
{
    const struct span author = log_text(feed_roster_name_of(shares->roster, validator));
    const uint64_t history = feeds_share_used(shares->feeds, author, share);
    const uint64_t state = feeds_load_of(shares->feeds, author).state_bytes;
    const uint64_t of_others = feeds_share_used(shares->feeds, author, SHARE_EVIDENCE) +
                               feeds_share_used(shares->feeds, author, SHARE_GOVERNANCE);

    return share == SHARE_TELEMETRY && state > history + of_others ? state - of_others : history;
}

bool shares_is_full(const struct shares *shares, uint32_t validator, enum feed_share share)
{
    return shares_used(shares, validator, share) + OBSERVATION_BYTES_MAX >
           feed_share_bytes(share, conf_bytes(shares->env->conf, SETTING_author_share));
}

double shares_fill(const struct shares *shares, uint32_t validator, enum feed_share share)
{
    return (double)shares_used(shares, validator, share) /
           (double)feed_share_bytes(share, conf_bytes(shares->env->conf, SETTING_author_share));
}

void shares_turn(struct shares *shares, uint64_t now_ms)
{
    uint32_t n_full = 0;
    double fullest = 0;

    if (now_ms < shares->counted_ms + SHARES_PERIOD_MS)
        return;
    shares->counted_ms = now_ms;
    for (uint32_t i = 0; i < shares->roster->members.members.n; i++)
        for (enum feed_share share = 0; share < SHARE_END; share++) {
            const double fill = shares_fill(shares, i, share);
            fullest = fill > fullest ? fill : fullest;
            n_full += shares_is_full(shares, i, share);
        }
    metric_set(shares->env->metrics, METRIC_share_fill, fullest);
    metric_set(shares->env->metrics, METRIC_shares_full, n_full);
}
