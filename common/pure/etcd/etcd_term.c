#include "common/pure/etcd/etcd_term.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HOLDER_START "etcd:ttl="

struct etcd_term etcd_term_begin(uint64_t arrived_ms, int64_t ttl_s)
{
    const bool is_exact = (uint64_t)ttl_s * 1000 + ETCD_TERM_EXTRA_MAX_MS > EVENT_TTL_MAX_MS;

    return (struct etcd_term){arrived_ms, ttl_s, .extra_ms = is_exact ? 0 : ETCD_TERM_MARGIN_MS,
                              .is_exact = is_exact};
}

uint64_t etcd_term_ttl_ms(const struct etcd_term *term)
{
    return (uint64_t)term->ttl_s * 1000 + term->extra_ms;
}

bool etcd_term_settle(struct etcd_term *term, uint64_t expires_ms)
{
    uint64_t promised_ms = term->arrived_ms + (uint64_t)term->ttl_s * 1000;

    if (expires_ms >= promised_ms || term->extra_ms >= ETCD_TERM_EXTRA_MAX_MS)
        return true;
    if (term->is_exact) {
        term->n_rounds++;
        return false;
    }
    /* It at least doubles, so a leader that goes further back each time wins only a few rounds. */
    uint64_t extra_ms = 2 * term->extra_ms + (promised_ms - expires_ms);
    term->extra_ms = extra_ms < ETCD_TERM_EXTRA_MAX_MS ? extra_ms : ETCD_TERM_EXTRA_MAX_MS;
    return false;
}

bool etcd_term_drop_margin(struct etcd_term *term)
{
    const bool had_margin = !term->is_exact;

    term->is_exact = true;
    term->extra_ms = 0;
    return had_margin;
}

bool etcd_term_is_hopeless(const struct etcd_term *term)
{
    return term->n_rounds >= ETCD_TERM_ROUNDS_MAX;
}

int64_t etcd_term_left_s(int64_t ttl_s, uint64_t expires_ms, uint64_t now_ms)
{
    uint64_t counted_ms = now_ms + ETCD_TERM_MARGIN_MS;
    uint64_t left_s = expires_ms > counted_ms ? (expires_ms - counted_ms) / 1000 : 0;

    return left_s < (uint64_t)ttl_s ? (int64_t)left_s : ttl_s;
}

struct etcd_holder etcd_term_holder(int64_t ttl_s)
{
    struct etcd_holder holder;

    (void)snprintf(holder.text, sizeof(holder.text), HOLDER_START "%" PRId64 "s", ttl_s);
    return holder;
}

int64_t etcd_term_ttl_of(const char *holder)
{
    int64_t ttl_s = 0;

    if (holder == nullptr || strncmp(holder, HOLDER_START, strlen(HOLDER_START)) != 0)
        return 0;
    for (const char *at = holder + strlen(HOLDER_START);
         *at >= '0' && *at <= '9' && ttl_s <= ETCD_TTL_MAX_S; at++)
        ttl_s = ttl_s * 10 + (*at - '0');
    return ttl_s <= ETCD_TTL_MAX_S && strcmp(holder, etcd_term_holder(ttl_s).text) == 0 ? ttl_s : 0;
}
