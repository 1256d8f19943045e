/*
 * etcd_follower - a store that one confirmed watch keeps up to date.
 *
 * A revision may come in several parts, between which the watch can pause. `revision` therefore
 * only takes values that lie between two whole revisions.
 */
#ifndef APM2_ETCD_FOLLOWER_H
#define APM2_ETCD_FOLLOWER_H

#include "services/gateway/server/pending.h"
#include "common/pure/etcd/etcd_name.h"
#include "services/gateway/etcd/store/etcd_store.h"

/* Zeroed, it is idle. Set the first four members before the start. */
struct etcd_follower {
    struct caller *caller;
    const struct etcd_range *range; /* nullptr: all below the caller's prefixes */
    void (*wake)(void *state);      /* it should be pumped */
    void *state;

    uint64_t until;                   /* later changes are ignored; 0: none is */
    const struct etcd_store *gaps_of; /* only keys that have a gap there are kept; nullptr: all */
    bool defers_large;                /* a large change stays in libapm2, where watches share it */
    struct etcd_store store;
    uint64_t revision; /* the store has all changes up to it, and perhaps some later ones */

    struct apm2_watch *watch;
    uint64_t open_until;     /* see complete_at of struct apm2_item; 0: no revision is open */
    uint64_t asked, reached; /* by `reach` */
    struct pending news, reach;
};

/* Follows the changes after this revision. */
bool etcd_follower_start(struct etcd_follower *follower, uint64_t revision,
                         struct apm2_error_detail *ret_why);
void etcd_follower_end_watch(struct etcd_follower *follower);
/* Also clears the store. */
void etcd_follower_stop(struct etcd_follower *follower);

enum etcd_pump {
    ETCD_PUMP_DRAINED, /* `wake` will run when there is more */
    ETCD_PUMP_MORE,
    ETCD_PUMP_DEFERRED,
    ETCD_PUMP_ARRIVED, /* only of etcd_follower_pump_to */
    ETCD_PUMP_FAILED
};

/* Moves a bounded number of changes into the store. */
enum etcd_pump etcd_follower_pump(struct etcd_follower *follower,
                                  struct apm2_error_detail *ret_why);

/* For a revision between two whole ones, such as that of a list or the one before a write. */
bool etcd_follower_has(struct etcd_follower *follower, uint64_t revision);
/* Asks the validators at once for such a revision, unless a question is under way. */
void etcd_follower_hurry(struct etcd_follower *follower, uint64_t revision);

/* Pumps once, and hurries towards such a revision. */
enum etcd_pump etcd_follower_pump_to(struct etcd_follower *follower, uint64_t revision,
                                     struct apm2_error_detail *ret_why);

#endif
