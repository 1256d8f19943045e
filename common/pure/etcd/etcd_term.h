/*
 * etcd_term - for how long a lease is asked for, and when a client may be told that it has it.
 *
 * Pure. An etcd client counts the TTL from its request, by its own clock. The cluster counts from
 * the block's time, which a leader may set in the past (VOTE 6). So a grant or renewal is confirmed
 * only if it ends a whole TTL after the request arrived, and is otherwise renewed for longer.
 */
#ifndef APM2_GATEWAY_ETCD_TERM_H
#define APM2_GATEWAY_ETCD_TERM_H

#include <stdint.h>

#include "schemas/events.def"

/* etcd raises a shorter TTL to the first, and refuses one beyond the second. */
#define ETCD_TTL_MIN_S 2
#define ETCD_TTL_TOO_LARGE_S 9000000000

/* What is added at first, so that clocks which differ a little cost no second write. */
#define ETCD_TERM_MARGIN_MS 100u
/* No block is older than this, so with it the term holds whatever this host's clock says. */
#define ETCD_TERM_EXTRA_MAX_MS 30000u
/* Without a margin, only a later block can make up for one that was dated too early. */
#define ETCD_TERM_ROUNDS_MAX 64u

#define ETCD_TTL_MAX_S (EVENT_TTL_MAX_MS / 1000)

struct etcd_term {
    uint64_t arrived_ms; /* Unix time */
    int64_t ttl_s;
    uint64_t extra_ms; /* the event asks for so much more than the TTL */
    bool is_exact;     /* a limit of the ttl leaves no room for a margin */
    uint32_t n_rounds; /* exact events that ended too early */
};

struct etcd_term etcd_term_begin(uint64_t arrived_ms, int64_t ttl_s);
uint64_t etcd_term_ttl_ms(const struct etcd_term *term);
/* Takes the confirmed end after an event with etcd_term_ttl_ms. False: renew with the new value. */
bool etcd_term_settle(struct etcd_term *term, uint64_t expires_ms);
/* From now on it asks for the bare TTL. False: it did so already. */
bool etcd_term_drop_margin(struct etcd_term *term);
/* Has it been renewed so often in vain that the client has to be refused? */
bool etcd_term_is_hopeless(const struct etcd_term *term);

/* Whole seconds, from 0 to the granted TTL. */
int64_t etcd_term_left_s(int64_t ttl_s, uint64_t expires_ms, uint64_t now_ms);

/* The gateway stores nothing, so the lease's holder carries the granted TTL: "etcd:ttl=30s". */
struct etcd_holder {
    char text[40];
};
struct etcd_holder etcd_term_holder(int64_t ttl_s);
/* 0: the holder is none of these. */
int64_t etcd_term_ttl_of(const char *holder);

#endif
