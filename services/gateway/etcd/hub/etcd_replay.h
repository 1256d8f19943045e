/*
 * etcd_replay - one pass over the ledger, shared by many cursors that cannot read the mirror.
 *
 * Thousands of quiet watches may resume from before the mirror's floor, and a pass for each would
 * take hours. The replay follows all of the caller's keys, and keeps only its latest changes. It
 * hands its cursors over to the mirror if there is one, and ends when none uses it.
 */
#ifndef APM2_GATEWAY_ETCD_REPLAY_H
#define APM2_GATEWAY_ETCD_REPLAY_H

#include "services/gateway/etcd/hub/etcd_hub.h"
#include "services/gateway/etcd/mirror/etcd_mirror.h"

/* Set `mirror` and the hub's `wake`. */
struct etcd_replay {
    const struct etcd_mirror *mirror;
    struct etcd_hub hub;
    struct etcd_follower follower;
    uint64_t read_ms; /* when a cursor last read it; the cursors set this */
    uint64_t full_ms; /* since when it waits for cursors to read its changes; 0: it does not */
    uint64_t next_start_ms;
    uint64_t oldest_revision; /* the validators have pruned what is older */
    struct timer turn;
};

/* False: it is running, or this was asked less than a second ago. */
bool etcd_replay_claim_start(struct etcd_replay *replay);
void etcd_replay_start(struct etcd_replay *replay, uint64_t revision);
void etcd_replay_stop(struct etcd_replay *replay);
/* It has, or will have, all changes after this revision. */
bool etcd_replay_covers(const struct etcd_replay *replay, uint64_t revision);

#endif
