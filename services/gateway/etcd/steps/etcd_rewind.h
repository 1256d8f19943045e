/*
 * etcd_rewind - reads one range at an old revision from the validators, while the mirror loads.
 *
 * It lists the present keys into a small store, and has etcd_past add the range's history. That is
 * quick for the next page of a list that began a moment ago. It gives up if much has changed since.
 */
#ifndef APM2_ETCD_REWIND_H
#define APM2_ETCD_REWIND_H

#include "services/gateway/etcd/steps/etcd_reads.h"

#define ETCD_REWINDS_MAX 2u                        /* of one caller at a time */
#define ETCD_REWIND_BYTES_MAX (4u * 1024u * 1024u) /* of the changes since the revision */

enum etcd_rewind_phase {
    ETCD_REWIND_IDLE,
    ETCD_REWIND_BUSY,
    ETCD_REWIND_DONE,
    ETCD_REWIND_FAILED,
};

/* Zeroed, it is idle. Set the first two members, and look at `phase` now and then. */
struct etcd_rewind {
    struct etcd_reads *reads;
    struct etcd_op *get; /* it names a revision */

    enum etcd_rewind_phase phase;
    struct etcd_wait sync;
    struct pending list;
    struct timer turn;
    uint64_t compacted;
    struct etcd_follower present; /* only its store is used */
    struct etcd_past past;
    bool has_synced, has_listed;
    uint64_t count;        /* of the range's present keys */
    struct etcd_name last; /* that was listed; empty: the list is whole */
};

/* It has failed, or one that went no further back has just given up. */
bool etcd_rewind_is_hopeless(const struct etcd_rewind *rewind);
/* Does nothing unless it is idle. It stays so while it is hopeless, and while the caller's other
 * rewinds take all places. */
void etcd_rewind_start(struct etcd_rewind *rewind);
/* It is done. Plans the get, as etcd_reads_plan does. False: it has failed after all. */
bool etcd_rewind_plan(struct etcd_rewind *rewind);
/* It counts as failed afterwards. */
void etcd_rewind_stop(struct etcd_rewind *rewind);
/* Likewise. For a few seconds, the caller's reads of this revision or an older one do not try. */
void etcd_rewind_give_up(struct etcd_rewind *rewind);

#endif
