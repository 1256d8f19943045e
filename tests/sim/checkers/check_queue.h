/*
 * check_queue - who waits for a resource, as it follows from what clients asked (rules 3).
 *
 * check_lease.c tells it of each event and grant. It shares no code with authority/.
 */
#ifndef APM2_SIM_CHECK_QUEUE_H
#define APM2_SIM_CHECK_QUEUE_H

#include "tests/sim/world/clients.h"

struct checked_place {
    struct lease_call call; /* its LeaseAwaited */
    uint32_t client;
    uint64_t end_ms;
    bool is_called;
};

/* All zero: nobody waits. */
struct checked_queue {
    uint32_t n;
    struct checked_place places[REQUESTS_MAX * REQUEST_EVENTS_MAX]; /* in the order of asking */
    const struct request *released_by; /* the request that last released the resource */
    bool is_called;                    /* an unclaimed grant has lapsed in this block */
};

/* nullptr: there is no such place. */
struct checked_place *checked_queue_find(struct checked_queue *queue, const struct hash *id);

/* An applied LeaseAwaited, or a LeaseClaimed or LeaseAbandoned of a place. */
void checked_queue_apply(struct checked_queue *queue, const struct lease_call *call,
                         uint32_t client, uint64_t time_ms);

/* Would a LeaseIssued of this request overtake somebody? */
bool checked_queue_bars(const struct checked_queue *queue, const struct request *request);

/* Removes the place whose turn it is at this time. False: nobody waits. */
bool checked_queue_take(struct checked_queue *queue, uint64_t time_ms,
                        struct checked_place *ret_place);

/* Block time has gone back: no place lasts longer than one that is claimed or called at `time_ms`.
 */
void checked_queue_rewind(struct checked_queue *queue, uint64_t time_ms);

/* Drops the places that have lapsed, and calls the others if that is due. */
void checked_queue_end_block(struct checked_queue *queue, uint64_t time_ms);

#endif
