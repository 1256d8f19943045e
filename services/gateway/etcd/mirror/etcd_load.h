/*
 * etcd_load - fills a follower's store with a caller's present keys, and starts the follower.
 *
 * It lists the keys in parts of about a MiB, each at its own revision, so that neither the gateway
 * nor the validators hold a second copy of the whole. The follower then applies the changes since
 * the first part. The store is exact once it has reached the highest revision of any part.
 *
 * A list asks for one page after the other, so several lanes list different ranges at once. A lane
 * finds the end of its next range by listing names without their values. That gains nothing if the
 * values are small, and one lane then takes all the rest.
 */
#ifndef APM2_ETCD_LOAD_H
#define APM2_ETCD_LOAD_H

#include "services/gateway/etcd/mirror/etcd_follower.h"

#define ETCD_LOAD_LANES 4u

/* A name, or the one that follows it directly. */
struct etcd_bound {
    char text[ETCD_NAME_MAX + 2];
};

struct etcd_lane {
    struct etcd_load *load;
    struct etcd_bound from; /* empty: the lane has no range */
    struct etcd_bound to;   /* empty: the range ends with the prefix */
    uint64_t asked_at;      /* the load's `last_revision` when the list began */
    struct pending list;
};

/* Zeroed, it is idle. */
struct etcd_load {
    struct etcd_follower *follower; /* nullptr: idle. Its `wake` asks for a step. */
    uint64_t n_keys;                /* listed or still to come; 0 before the first part */
    uint64_t first_revision, last_revision;
    bool has_first_part;
    uint32_t n_listed;      /* of the caller's prefixes, which are listed one after the other */
    uint64_t limit;         /* of keys in the next part */
    bool has_large_values;  /* in the last part */
    struct etcd_bound rest; /* no lane has the names from here on; empty: none are left */
    bool is_dividing;       /* a lane is listing the first names of the rest */
    struct etcd_lane lanes[ETCD_LOAD_LANES];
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
