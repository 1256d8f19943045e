/*
 * etcd_old_range - reads one range at an old revision from the validators, while the mirror loads.
 *
 * It lists the range's current keys into a small store, and has etcd_past.h add their history back
 * to the revision. Meanwhile a sync tells it whether that revision is compacted. Its states are:
 *
 *   IDLE     It has not started, or the caller already has ETCD_OLD_RANGES_MAX such reads.
 *   BUSY     The sync, the list or the history is still under way.
 *   DONE     etcd_old_range_plan can answer the request.
 *   FAILED   A call has failed, too much has changed since the revision, or it was stopped.
 *
 * For example, a client asks for the second page of a list at revision 900, and the cluster is at
 * 905. The read lists the page's current keys, and finds the earlier versions of those that changed
 * in the five revisions since.
 */
#ifndef APM2_ETCD_OLD_RANGE_H
#define APM2_ETCD_OLD_RANGE_H

#include "services/gateway/etcd/steps/etcd_reads.h"

#define ETCD_OLD_RANGES_MAX 2u                        /* for one caller at a time */
#define ETCD_OLD_RANGE_BYTES_MAX (4u * 1024u * 1024u) /* for the changes since the revision */

enum etcd_old_range_phase {
    ETCD_OLD_RANGE_IDLE,
    ETCD_OLD_RANGE_BUSY,
    ETCD_OLD_RANGE_DONE,
    ETCD_OLD_RANGE_FAILED,
};

/* A zeroed struct is idle. The owner sets the first two members, and polls `phase`. */
struct etcd_old_range {
    struct etcd_reads *reads;
    struct etcd_op *get; /* a get that names a revision */

    enum etcd_old_range_phase phase;
    struct etcd_wait sync;
    struct pending list;
    struct timer timer;
    uint64_t compacted;           /* reads below this revision are refused */
    struct etcd_follower present; /* holds the listed keys and their history; it has no watch */
    struct etcd_past past;
    bool has_synced, has_listed;
    uint64_t count;        /* the number of the range's current keys */
    struct etcd_name last; /* the last listed key; empty: the list is complete */
};

/* True if the read has failed. Also true before its start, if another of the caller's reads has
 * just given up on the same or a newer revision, because this one needs at least as much
 * history. */
bool etcd_old_range_is_hopeless(const struct etcd_old_range *old_range);
/* Starts the read if it is idle, unless it is hopeless or the caller has too many such reads. */
void etcd_old_range_start(struct etcd_old_range *old_range);
/* In the phase DONE, plans the get as etcd_reads_plan does. If the list turns out to have too few
 * keys for the answer, it returns false and sets the phase to FAILED. */
bool etcd_old_range_plan(struct etcd_old_range *old_range);
/* Frees everything, and sets the phase to FAILED. */
void etcd_old_range_stop(struct etcd_old_range *old_range);
/* Works like etcd_old_range_stop. If the read was waiting for the history or the sync after its
 * list had arrived, the caller's reads of this or an older revision become hopeless for a few
 * seconds. */
void etcd_old_range_give_up(struct etcd_old_range *old_range);

#endif
