#include "services/gateway/server/retries.h"

/* The network delays each attempt differently. It is below RETRIES_MIN_MS, so that a client which
 * polls with one request does not look stuck. */
constexpr unsigned DEADLINE_JITTER_MS = 100;

static bool is_followed(const struct retries *retries, struct retried_call call)
{
    return call.digest == retries->call.digest &&
           call.deadline_ms <= retries->call.deadline_ms + DEADLINE_JITTER_MS &&
           call.deadline_ms + DEADLINE_JITTER_MS >= retries->call.deadline_ms;
}

static bool is_outdated(const struct retries *retries, uint64_t now_ms)
{
    return now_ms >
           retries->last_ms + (retries->is_away ? RETRIES_PAUSE_MAX_MS : RETRIES_MEMORY_MS);
}

void retries_note_refusal(struct retries *retries, struct retried_call call, uint64_t now_ms)
{
    if (is_outdated(retries, now_ms))
        *retries = (struct retries){.is_away = false};
    if (retries->is_away)
        return;
    if (retries->n_returns == 0 || !is_followed(retries, call))
        *retries =
            (struct retries){.call = call, .first_ms = now_ms, .is_stuck = retries->is_stuck};
    retries->last_ms = now_ms;
    retries->is_away = true;
}

void retries_note_arrival(struct retries *retries, struct retried_call call, uint64_t now_ms)
{
    if (!retries->is_away || is_outdated(retries, now_ms) || !is_followed(retries, call))
        return;
    retries->is_away = false;
    retries->n_returns++;
    if (retries->n_returns >= RETRIES_MIN && now_ms >= retries->first_ms + RETRIES_MIN_MS)
        retries->is_stuck = true;
}

bool retries_is_stuck(const struct retries *retries, uint64_t now_ms)
{
    return retries->is_stuck && !is_outdated(retries, now_ms);
}
