/*
 * queue_wait - waits in a resource's queue: learns at once of the grant, and keeps the place alive.
 *
 * It keeps a query waiting at 2f + 1 validators, and at all of them if one of those fails. It
 * claims the place when it is called, and before it would expire. It is a part of its owner's task.
 */
#ifndef APM2_QUEUE_WAIT_H
#define APM2_QUEUE_WAIT_H

#include "services/libapm2/engine/fanout.h"
#include "services/libapm2/lease/lease_event.h"
#include "services/libapm2/lease/place_tally.h"

/* A place and its grant last this long at the most. */
#define QUEUE_PLACE_LIFE_MS 610000u

enum queue_news {
    QUEUE_WAITING,
    QUEUE_GRANTED, /* see `claim`, or `report` if that is nullptr */
    QUEUE_GONE,
    QUEUE_REFUSED, /* `claim` has failed; the place may still exist */
};

struct queue_plan {
    const struct lease_name *name; /* borrowed */
    uint64_t height;               /* of the request's outcome */
    bool is_granted;               /* by that outcome */
    bool claims_grant;             /* else the grant is reported while it is provisional */
};

struct queue_wait {
    struct queue_plan plan;
    struct fanout fanout;
    struct place_report reports[VALIDATORS_MAX], report;
    struct request *claim;
    uint64_t claimed_ms, claim_ms; /* when the place was last claimed, and is to be again */
    uint64_t recovered_epoch;      /* the cluster's, as of the last step */
    bool lacks_key;                /* the key was rotated, and the place is kept for the new one */
};

struct queue_wait *queue_wait_new(struct task *owner, const struct queue_plan *plan);
/* nullptr is fine. */
void queue_wait_free(struct queue_wait **wait);
/* In each step of the owner, until it returns something other than QUEUE_WAITING. */
enum queue_news queue_wait_step(struct queue_wait *wait, uint64_t now_ms);

#endif
