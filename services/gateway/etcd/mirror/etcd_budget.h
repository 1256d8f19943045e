/*
 * etcd_budget - how much memory the mirrors may take, and which of them has to give some up.
 *
 * Pure. Present keys come before history, and the mirror that takes most gives way first. So one
 * caller's growth or churn costs a smaller caller nothing.
 */
#ifndef APM2_ETCD_BUDGET_H
#define APM2_ETCD_BUDGET_H

#include <stddef.h>
#include <stdint.h>

struct etcd_budget {
    uint64_t n_bytes; /* 0: there are no mirrors */
    bool is_shared;   /* otherwise each mirror may take that much */
};

/* `setting` is gateway_mirror_memory, and UINT64_MAX for "auto". A `cgroup_bytes` of 0 is no limit.
 */
struct etcd_budget etcd_budget_of(uint64_t setting, uint64_t cgroup_bytes, uint64_t host_bytes);

/* Of one mirror, or of all together. Mirrors share values, so the total may be below their sum. */
struct etcd_usage {
    uint64_t n_present_bytes, n_history_bytes;
    uint64_t n_expected_bytes; /* of the present keys, once all are loaded */
    bool can_trim;
    bool is_outgrown; /* it is about to go, or tries again, and must displace no keys */
};

enum etcd_saving { ETCD_SAVE_NOTHING, ETCD_SAVE_HISTORY, ETCD_SAVE_MIRROR };

/* The next step towards the budget, and the index of the mirror that has to take it. */
enum etcd_saving etcd_budget_next(struct etcd_budget budget, const struct etcd_usage *total,
                                  const struct etcd_usage *mirrors, size_t n, size_t *ret_index);

#endif
