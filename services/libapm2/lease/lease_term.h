/*
 * lease_term - until when a lease is certain to last, when to renew it, and whether a grant is
 * fresh enough to begin work.
 *
 * Pure. Times are io_now_ms, which a suspended machine does not stop.
 */
#ifndef APM2_LIBAPM2_LEASE_TERM_H
#define APM2_LIBAPM2_LEASE_TERM_H

#include <stdint.h>

#define LEASE_FIRST_TTL_MS 8000u
/* A request for more than this is first made for LEASE_FIRST_TTL_MS: it may be granted after its
 * process has ended. */
#define LEASE_LONG_TTL_MS 10000u

/* A grant or renewal, and the clocks when it was told. */
struct lease_news_times {
    uint64_t span_ms;    /* how long it is for */
    uint64_t latest_ms;  /* its end, counted from before the request left */
    uint64_t expires_ms; /* its end by the cluster's clock */
    uint64_t now_ms, wall_ms;
};

struct lease_term {
    uint64_t span_ms;
    uint64_t latest_ms;
    uint64_t ends_ms; /* the earlier of the two ends, so that one wrong clock does no harm */
    uint64_t renew_ms;
};

/* `period_max_ms` is the longest time between two renewals. */
struct lease_term lease_term_of(const struct lease_news_times *times, uint64_t period_max_ms);

/* How long a grant from the queue lasts until it is claimed. With the time for which it then keeps
 * others away, that is never more than 9 s. */
uint64_t lease_provisional_ms(uint64_t ttl_ms, uint64_t time_ahead_max_ms);

/* After a renewal was refused. */
uint64_t lease_retry_ms(uint64_t span_ms);

struct grant_facts {
    uint64_t now_ms;
    bool is_short;       /* it is for less than the ttl that was asked for */
    bool wants_full_ttl; /* before work begins */
    bool may_extend;
    uint32_t n_extensions; /* so far */
};

enum grant_verdict {
    GRANT_READY,
    GRANT_EXTEND,
    GRANT_OVER,        /* ask for the lease again */
    GRANT_CLOCK_WRONG, /* it is fresh, and over by this host's wall clock */
};

enum grant_verdict lease_term_judge(const struct lease_term *term, const struct grant_facts *facts);

#endif
