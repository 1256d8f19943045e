/*
 * latch - tells other threads that something is done for good, so that they need no mutex to wait
 * for it or to read its result.
 *
 * A latch opens when the holder of the mutex that guards the result unlocks, and its waiters are
 * woken after that. A condition variable would wake them while the mutex is still held, and each
 * would go to sleep on it again. A zeroed latch is shut.
 */
#ifndef APM2_LIBAPM2_LATCH_H
#define APM2_LIBAPM2_LATCH_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include "common/pure/base/list.h"

struct latch {
    struct list_link link; /* among those that are about to open */
    atomic_uint state;
};

/* Opens the listed latches, and empties the list. The mutex that guards it is held. */
void latches_open(struct list *latches);
/* The same, and unlocks. From then on, the latches' owners may free them. */
void latches_open_and_unlock(struct list *latches, pthread_mutex_t *mutex);

/* Without the mutex. */
bool latch_is_open(const struct latch *latch);
/* False: the time is over. */
bool latch_wait(struct latch *latch, uint64_t timeout_ms);

#endif
