/* Says why a take has no lease. */
#include <stdio.h>
#include <string.h>

#include "common/pure/base/quantity.h"
#include "services/libapm2/lease/take.h"

/* If a session lease with a shorter ttl ends during a take, the ttl is the likely cause. */
constexpr unsigned BRIEF_TTL_MS = 1000;

void take_note_early_end(struct take *take)
{
    take->has_outlived_ttl |= take->ttl_ms < BRIEF_TTL_MS;
}

void take_name_longest_ttl(struct take *take)
{
    const size_t size = strlen(take->why.text);

    if (take->terms.ttl_max_ms != 0)
        (void)snprintf(take->why.text + size, sizeof(take->why.text) - size, "; ask for at most %s",
                       duration_exactly(take->terms.ttl_max_ms).text);
}

/* Nobody was in the way, except perhaps this take's own expired grant. */
bool take_is_ttl_to_blame(const struct take *take)
{
    bool is_own =
        take->ttl_ms < BRIEF_TTL_MS && strcmp(take->shown.blocker.holder, take->holder) == 0;

    return take->has_outlived_ttl && (!take->shown.is_blocked || is_own);
}

void take_explain_conflict(const struct take *take, struct apm2_error_detail *ret_detail)
{
    if (take_is_ttl_to_blame(take))
        (void)apm2_fail(ret_detail, APM_ERR_FAILED, TAKE_EXPIRED_TEXT);
    else
        outcome_explain(OUTCOME_LEASE_CONFLICT,
                        take->shown.is_blocked ? &take->shown.blocker : nullptr, ret_detail);
}

/* What it is waiting for, if that is a request. A session lease's take has no session lease. */
static struct request *pending_request(const struct take *take)
{
    if (take->state == TAKE_SESSION && take->use.lease != nullptr &&
        take->use.lease->take != nullptr)
        take = take->use.lease->take;
    return take->state == TAKE_SETTLING ? take->held->renewal : take->request;
}

void take_explain(struct take *take, struct apm2_error_detail *ret_detail)
{
    struct request *request = pending_request(take);

    if (take->state == TAKE_QUEUED || take->state == TAKE_POLLING || take->is_reviewing)
        take_explain_conflict(take, ret_detail);
    else if (take->state == TAKE_PAUSED)
        *ret_detail = take->why;
    else if (request != nullptr && !request_is_done(request))
        request_explain(request, ret_detail);
    else
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT, "no node has answered in time");
}
