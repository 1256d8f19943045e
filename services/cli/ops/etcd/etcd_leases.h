/*
 * etcd_leases - grants the leases of an export in etcd, and keeps them alive until it ends.
 *
 * etcd counts a lease's time from the moment at which it takes the request. So a lease has at least
 * its TTL from when the last grant or renewal was sent.
 */
#ifndef APM2_ETCD_LEASES_H
#define APM2_ETCD_LEASES_H

#include "services/cli/ops/etcd/move.h"

struct etcd_lease {
    int64_t id, ttl_s;
    uint64_t sent_ms;
};

struct etcd_leases {
    struct move *move;
    /* The longest come first, so that the shortest are granted last. Free it with free(). */
    struct etcd_lease *list;
    size_t n, n_granted;
};

/* Those of the source. */
struct etcd_leases etcd_leases_of(struct move *move);
/* Grants the next ones, up to the position `end`. A lease that etcd has already is renewed. */
void etcd_leases_grant(struct etcd_leases *leases, size_t end, struct command_error *error);
/* Renews those that have used up a third of their time. */
void etcd_leases_keep(struct etcd_leases *leases, struct command_error *error);
/* Renews those that have used up more than a little. */
void etcd_leases_top_up(struct etcd_leases *leases, struct command_error *error);
/* Returns the time that all have left at least. It fails if one has less than half of its TTL. */
uint64_t etcd_leases_left_ms(const struct etcd_leases *leases, struct command_error *error);

#endif
