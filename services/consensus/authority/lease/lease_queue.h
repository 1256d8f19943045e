/*
 * lease_queue - the places of waiters, in a queue for each resource.
 *
 * Pure; private to the authority. It keeps the order, and lists the work that events leave for the
 * end of the block: queues whose resource may be free, queues that are being called, and places
 * whose session has ended. lease_wait.h decides who gets a place or a lease.
 */
#ifndef APM2_AUTHORITY_LEASE_QUEUE_H
#define APM2_AUTHORITY_LEASE_QUEUE_H

#include "services/consensus/authority/state/state.h"

/* By the key of the resource's lease. nullptr: nobody waits. */
struct queue *lease_queue_find(const struct authority *authority, const struct hash *key);

/* SLOT_NONE: the queue for this resource has no such place. */
uint32_t lease_queue_find_place(const struct authority *authority, uint32_t space,
                                struct span resource, const struct hash *id);

static inline struct span queue_resource(const struct queue *queue)
{
    return span_of(queue->resource, queue->resource_size);
}

static inline struct span place_holder(const struct place *place)
{
    return span_of(place->holder, place->holder_size);
}

/* A lock's key waits for as long as it exists. */
static inline uint64_t place_due_ms(const struct place *place)
{
    return place->key != KEY_NONE ? UINT64_MAX : place->expires_at_ms;
}

/* The places of keys stand before all others. Both are false for nullptr. */
bool lease_queue_has_keys(const struct authority *authority, const struct queue *queue);
bool lease_queue_has_others(const struct authority *authority, const struct queue *queue);

/* The place that the act's LeaseAwaited asks for, charged to a payer that has room (MUST). With a
 * `key`, it stands behind only the places of older keys. */
void lease_queue_enter(const struct act *act, uint32_t payer, uint64_t expires_at_ms, uint32_t key);
/* The queue ends with its last place. */
void lease_queue_leave(struct authority *authority, uint32_t place);
/* The place has changed. */
void lease_queue_put(struct authority *authority, uint32_t place);

/* For every lease that leaves the table. `is_unclaimed`: its waiter never took it up. */
void lease_queue_on_end(struct authority *authority, uint32_t lease, bool is_unclaimed);

/* Lists the queue as due, behind those that are due already, or takes it off that list. */
void lease_queue_set_due(struct authority *authority, uint32_t queue, bool is_due);

/* The next place that is to be called, from each called queue in turn. SLOT_NONE: there is none. */
uint32_t lease_queue_next_to_call(struct authority *authority);

/* For those who watch the place (queue_query.h). */
void lease_queue_note_change(struct authority *authority, uint32_t place);
void lease_queue_forget_changes(struct authority *authority);

#endif
