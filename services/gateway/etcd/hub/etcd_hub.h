/*
 * etcd_hub - cursors that have read a follower's whole log, and sleep until their range changes.
 *
 * A change costs one search, and nothing for the cursors that it does not concern. The hub's
 * revision stands for those of all its sleepers.
 */
#ifndef APM2_GATEWAY_ETCD_HUB_H
#define APM2_GATEWAY_ETCD_HUB_H

#include "services/gateway/etcd/mirror/etcd_follower.h"
#include "services/gateway/etcd/hub/etcd_ranges.h"

struct etcd_sleeper {
    struct etcd_range_node node;
    struct etcd_hub *hub; /* nullptr: it is awake */
};

/* Set the first two members. */
struct etcd_hub {
    const struct etcd_follower *source;
    /* The sleeper has left the hub. No change up to this revision has concerned it. */
    void (*wake)(struct etcd_sleeper *sleeper, uint64_t revision);
    struct etcd_ranges sleepers;
    uint64_t revision;
    uint64_t alarm; /* all wake when this revision is reached; 0: none is set */
};

/* The sleeper has read all that the source has now. */
void etcd_hub_add(struct etcd_hub *hub, struct etcd_sleeper *sleeper,
                  const struct etcd_range *range);
/* Does nothing if it is awake. */
void etcd_hub_remove(struct etcd_sleeper *sleeper);
/* Keeps an earlier alarm. Does nothing if the hub has reached the revision. */
void etcd_hub_set_alarm(struct etcd_hub *hub, uint64_t revision);
/* Wakes those that the source's new changes concern, or all if it has forgotten some of these. */
void etcd_hub_advance(struct etcd_hub *hub);
void etcd_hub_wake_all(struct etcd_hub *hub);

#endif
