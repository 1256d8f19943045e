/* Limits on the ttl of leases (docs/execution.md, "Limits of the ttl"). */
#include "tests/oracle/model/promises.h"

uint64_t model_longest_ttl_ms(uint64_t limit_ms)
{
    return limit_ms > 0 ? limit_ms : 365 * DAY_MS;
}

static uint64_t longest_for(const struct model *model, struct model_need need)
{
    uint64_t longest_ms = 0;

    EACH (capability, model->capabilities)
        if (model_allows(capability, need))
            longest_ms = larger(longest_ms, model_longest_ttl_ms(capability->lease_ttl_max_ms));
    if (longest_ms > 0)
        return longest_ms;
    const struct model_lease *session = model_lease(model, need.space, need.name);
    return model_longest_ttl_ms(model->capabilities.at[session->payer].lease_ttl_max_ms);
}

enum outcome model_check_ttl(const struct model *model, struct model_need need, uint64_t ttl_ms,
                             const struct hash *session_id)
{
    const struct model_lease *session = model_lease_by_id(model, session_id);

    if (session != nullptr)
        ttl_ms = smaller(ttl_ms, session->unclaimed_ttl_ms > 0
                                     ? session->unclaimed_ttl_ms
                                     : session->expires_ms - session->renewed_ms);
    return ttl_ms <= longest_for(model, need) ? OUTCOME_APPLIED : OUTCOME_LEASE_TTL_TOO_LONG;
}

void model_limit_session(struct model *model, struct model_need need, uint64_t ttl_ms,
                         const struct hash *session_id)
{
    struct model_lease *session = model_lease_by_id(model, session_id);

    if (session != nullptr && ttl_ms > longest_for(model, need))
        session->ttl_max_ms =
            smaller(model_longest_ttl_ms(session->ttl_max_ms), longest_for(model, need));
}

/* ---- the promise, which knows only the limits that T0 has set ---- */

static bool holds_part_of(const struct model *model, const struct key *key, uint32_t grant)
{
    for (uint32_t i = grant; i < model->capabilities.n; i++)
        if (model->capabilities.at[i].state == ROW_LIVE &&
            key_eq(&model->capabilities.at[i].subject, key) && model_descends(model, i, grant))
            return true;
    return false;
}

void model_expect_ttl_within_grant(struct attempt *attempt, struct model_need need,
                                   const struct model_lease *lease)
{
    const struct model *model = attempt->model;
    const struct model_lease *session = model_lease_by_id(model, &lease->session);
    const uint64_t end_ms =
        smaller(lease->expires_ms, session != nullptr ? session->expires_ms : UINT64_MAX);
    /* A rewind may leave the session's last renewal in the future. */
    const uint64_t from_ms = larger(model->time_ms, session != nullptr ? session->renewed_ms : 0);

    if (!promises_apply(attempt) || need.space != attempt->space || end_ms <= from_ms ||
        (session == nullptr && !hash_is_zero(&lease->session)))
        return;
    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        const struct model_capability *grant = &model->capabilities.at[i];
        if (grant->space == need.space && grant->depth == 1 &&
            (span_begins(need.name, grant->prefix) || model_descends(model, lease->payer, i)) &&
            holds_part_of(model, &need.key, i) &&
            end_ms - from_ms <= model_longest_ttl_ms(grant->lease_ttl_max_ms))
            return;
    }
    promise_break(attempt, PROMISE_lease_ttl, "holds %.*s for longer than its grants allow",
                  SPAN_ARGS(need.name));
}
