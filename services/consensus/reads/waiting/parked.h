/*
 * parked - questions that wait for a height, or for a change to a waiter's place.
 *
 * Each has a slot from parked_add to parked_remove, and a deadline. No call looks at questions that
 * it does not concern. A delegate, with all actors below it, may park as many as it leaves free,
 * and each actor as many as it leaves to the others of its delegate.
 */
#ifndef APM2_PARKED_H
#define APM2_PARKED_H

#include "common/pure/base/slot_index.h"

#define PARKED_MAX 16384u

struct parked;

struct parked *parked_new(void);
/* The questions themselves belong to the caller. */
void parked_destroy(struct parked **parked);

struct parking {
    void *question;
    struct key actor;
    uint32_t group; /* authority_branch_of */
    uint64_t until_ms;
    uint64_t height; /* it waits for this first */
};

/* SLOT_NONE: the actor or its group has no room. */
uint32_t parked_add(struct parked *parked, const struct parking *parking);
/* From now on it waits for this place, and no longer for a height or another place. */
void parked_watch(struct parked *parked, uint32_t slot, uint32_t place);
void *parked_question(const struct parked *parked, uint32_t slot);
void parked_remove(struct parked *parked, uint32_t slot);

/* Questions that watch the place count as having reached their height again. */
void parked_wake(struct parked *parked, uint32_t place);

/* One whose height is reached, or whose deadline has passed. SLOT_NONE: there is none. */
uint32_t parked_find_ready(const struct parked *parked, uint64_t height);
uint32_t parked_find_late(const struct parked *parked, uint64_t now_ms);
/* The earliest; UINT64_MAX: nothing is parked. */
uint64_t parked_deadline_ms(const struct parked *parked);

#endif
