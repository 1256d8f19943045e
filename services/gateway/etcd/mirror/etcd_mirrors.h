/*
 * etcd_mirrors - all mirrors of a gateway: their budget, their metrics, and the gateway's
 * readiness.
 */
#ifndef APM2_ETCD_MIRRORS_H
#define APM2_ETCD_MIRRORS_H

#include "services/gateway/etcd/mirror/etcd_mirror.h"

/* Zeroed, it has none. */
struct etcd_mirrors {
    struct list all;
    struct etcd_pool pool;
    struct etcd_budget budget;
    uint64_t cgroup_bytes, host_bytes;
    uint64_t measure_ms, report_ms; /* when those two are read again, and progress is logged */
    bool has_loaded;
};

/* The mirror is zeroed, and begins to load. etcd_mirror_close takes it out. */
void etcd_mirrors_add(struct etcd_mirrors *mirrors, struct etcd_mirror *mirror,
                      struct caller *caller);

/* For struct api. Only the loads at the start count against readiness. A later one, as for a new
 * caller, happens at all gateways at once, and must not take them all out of service. */
bool etcd_mirrors_tend(void *state, const struct service_env *env);

#endif
