/*
 * etcd_load - fills a follower's store with a caller's present keys, and starts the follower.
 *
 * It lists the keys in parts of a few MiB, each at its own revision, so that neither the gateway
 * nor the validators hold a second copy of the whole. The follower then applies the changes since
 * the first part. The store is exact once it has reached the revision of the last part.
 */
#ifndef APM2_ETCD_LOAD_H
#define APM2_ETCD_LOAD_H

#include "services/gateway/etcd/mirror/etcd_follower.h"

/* Zeroed, it is idle. */
struct etcd_load {
    struct etcd_follower *follower; /* NULL: idle. Its `wake` asks for a step. */
    uint64_t n_keys;                /* listed or still to come */
    uint64_t first_revision, last_revision;
    uint64_t limit;               /* of keys in the next part */
    char from[ETCD_NAME_MAX + 2]; /* empty before the first part */
    struct pending list;
    struct timer pause;
    bool is_paused;
    struct apm2_error_detail failure;
};

/* The follower is stopped. */
void etcd_load_start(struct etcd_load *load, struct etcd_follower *follower);
/* ETCD_PUMP_ARRIVED: the store is exact from its floor on, and the load is idle. */
enum etcd_pump etcd_load_step(struct etcd_load *load, struct apm2_error_detail *ret_why);
void etcd_load_stop(struct etcd_load *load);

#endif
