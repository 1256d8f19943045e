#include "services/consensus/clients/recheck.h"

static uint32_t index_of(const struct recheck *recheck, uint32_t i)
{
    return (recheck->first + i) % RECHECK_REQUESTS_MAX;
}

static bool has_room(const struct recheck *recheck, const struct held_request *request)
{
    uint64_t n = 1, n_bytes = request->frame->size;

    for (uint32_t i = 0; i < recheck->n; i++) {
        const struct held_request *held = &recheck->held[index_of(recheck, i)];
        uint64_t times = key_eq(&held->origin, &request->origin) ? 2 : 1;
        n += times;
        n_bytes += times * held->frame->size;
    }
    return n <= RECHECK_REQUESTS_MAX && n_bytes <= RECHECK_BYTES_MAX;
}

bool recheck_hold(struct recheck *recheck, struct held_request *request)
{
    if (!has_room(recheck, request)) {
        body_unref(&request->frame);
        return false;
    }
    recheck->held[index_of(recheck, recheck->n++)] = *request;
    return true;
}

static uint64_t round_due_ms(const struct recheck *recheck)
{
    bool is_needed = recheck->n > 0 && recheck->held[index_of(recheck, recheck->n - 1)].round == 0;

    return is_needed ? recheck->joined_ms + RECHECK_PACE_MS : UINT64_MAX;
}

bool recheck_needs_round(const struct recheck *recheck, uint64_t now_ms)
{
    return now_ms >= round_due_ms(recheck);
}

void recheck_join(struct recheck *recheck, uint64_t round, uint64_t now_ms)
{
    recheck->joined_ms = now_ms;
    for (uint32_t i = recheck->n; i > 0 && recheck->held[index_of(recheck, i - 1)].round == 0; i--)
        recheck->held[index_of(recheck, i - 1)].round = round;
}

static bool is_covered(const struct held_request *request, uint64_t done)
{
    return request->round != 0 && request->round <= done;
}

static uint64_t oldest_due_ms(const struct recheck *recheck, uint64_t done)
{
    const struct held_request *oldest = &recheck->held[recheck->first];

    if (recheck->n == 0)
        return UINT64_MAX;
    return is_covered(oldest, done) ? 0 : oldest->since_ms + RECHECK_PATIENCE_MS;
}

bool recheck_take(struct recheck *recheck, uint64_t done, uint64_t now_ms,
                  struct held_request *ret_request)
{
    if (now_ms < oldest_due_ms(recheck, done))
        return false;
    *ret_request = recheck->held[recheck->first];
    ret_request->client.currency =
        is_covered(ret_request, done) ? CURRENCY_CONFIRMED : CURRENCY_UNKNOWN;
    recheck->first = index_of(recheck, 1);
    recheck->n--;
    return true;
}

uint64_t recheck_deadline_ms(const struct recheck *recheck, uint64_t done)
{
    uint64_t oldest_ms = oldest_due_ms(recheck, done), round_ms = round_due_ms(recheck);

    return oldest_ms < round_ms ? oldest_ms : round_ms;
}

void recheck_release(struct recheck *recheck)
{
    for (; recheck->n > 0; recheck->n--)
        body_unref(&recheck->held[index_of(recheck, recheck->n - 1)].frame);
}
