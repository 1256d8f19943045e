#include "services/libapm2/lease/take_rules.h"

#include <string.h>

#include "services/libapm2/lease/lease_term.h"
#include "services/libapm2/base/timing.h"

constexpr unsigned RETRIES_MAX = 2;
constexpr unsigned PAUSE_MIN_MS = 250;
constexpr unsigned PAUSE_MAX_MS = 4000;

bool take_begins_short(const struct lease_terms *terms, uint64_t ttl_ms)
{
    /* A ttl above the limit has to be refused now, and not at a renewal when work has begun. */
    return terms->renewal == RENEWAL_ALLOWED && ttl_ms > LEASE_LONG_TTL_MS &&
           (terms->ttl_max_ms == 0 || ttl_ms <= terms->ttl_max_ms);
}

enum take_move take_next_move(const struct take_facts *facts)
{
    enum outcome outcome = facts->outcome;
    bool is_passing = outcome == OUTCOME_LEASE_LOST || outcome == OUTCOME_LEASE_NO_SESSION ||
                      outcome == OUTCOME_EXPIRED;

    if (facts->was_queueing && outcome == OUTCOME_LEASE_QUEUE_FULL)
        return TAKE_POLL;
    if (is_passing && facts->n_retries < RETRIES_MAX)
        return TAKE_RETRY;
    if (!facts->may_wait)
        return TAKE_FAIL;
    if (outcome == OUTCOME_LEASE_CONFLICT)
        return TAKE_POLL;
    /* The new key is put in the old one's place some time after the rotation. */
    if (is_passing || (outcome == OUTCOME_KEY_ROTATED_AWAY && facts->has_waited))
        return TAKE_PAUSE;
    return TAKE_FAIL;
}

uint64_t take_pause_ms(uint32_t n_pauses, uint64_t random)
{
    uint64_t pause_ms = retry_pause_ms(PAUSE_MIN_MS, n_pauses, PAUSE_MAX_MS);

    return pause_ms / 2 + random % pause_ms;
}
