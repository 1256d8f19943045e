/*
 * take_rules - what a take asks for, and how it goes on when it did not get the lease.
 *
 * Pure.
 */
#ifndef APM2_LIBAPM2_TAKE_RULES_H
#define APM2_LIBAPM2_TAKE_RULES_H

#include "common/pure/event/outcome.h"

/* What f + 1 validators say of the key and the resource. */
struct lease_terms {
    uint64_t scope_bytes; /* the prefix of the resource that the key's capabilities name */
    enum { RENEWAL_UNKNOWN, RENEWAL_ALLOWED, RENEWAL_DENIED } renewal;
    uint64_t ttl_max_ms; /* 0: no limit */
};

/* True: ask for LEASE_FIRST_TTL_MS, and renew once that is granted. */
bool take_begins_short(const struct lease_terms *terms, uint64_t ttl_ms);

struct take_facts {
    enum outcome outcome; /* why there is no lease; LEASE_LOST also for one that is gone already */
    bool may_wait;        /* the caller's wait is not over */
    bool has_waited;      /* the cluster has accepted this key before */
    bool was_queueing;    /* the request asked for a place in the queue */
    uint32_t n_retries;   /* that were no part of a wait */
};

enum take_move {
    TAKE_FAIL,
    TAKE_RETRY, /* at once */
    TAKE_PAUSE, /* and then try again */
    TAKE_POLL,  /* try again when the resource seems free */
};

enum take_move take_next_move(const struct take_facts *facts);

/* After a request in vain. Many who wait for one lease would otherwise all ask at once, and each
 * request stands in the ledger. `random` is any number. */
uint64_t take_pause_ms(uint32_t n_pauses, uint64_t random);

#endif
