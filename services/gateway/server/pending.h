/*
 * pending - waits in the loop for a call of libapm2, or for a time.
 *
 * Both structs are members of their owner's state. Zeroed, they are idle, and they are idle again
 * when their callback runs, which may start them anew or free them. Cancel them before freeing
 * them at any other time. Callbacks never run inside the functions below.
 */
#ifndef APM2_GATEWAY_PENDING_H
#define APM2_GATEWAY_PENDING_H

#include "common/platform/os/timer_heap.h"
#include "services/gateway/server/caller.h"

/* `call` is closed when this returns. */
typedef void pending_fn(void *state, struct apm2_call *call);

struct pending {
    struct apm2_call *call; /* nullptr: idle */
    pending_fn *done;
    void *state;
};

/* Takes over a call of a caller's session, and uses its context. `pending` must be idle. */
void pending_start(struct pending *pending, struct apm2_call *call, pending_fn *done, void *state);
/* Closes the call, if there is one. */
void pending_cancel(struct pending *pending);

struct timer {
    struct heap_timer alarm;
    struct timer_heap *agenda;
    void (*fire)(void *state);
    void *state;
};

/* Sets or moves it. With a delay of 0 it fires after others have had their turn, so that long work
 * can be done in slices. */
void timer_start(struct timer *timer, struct caller *caller, uint64_t delay_ms,
                 void (*fire)(void *state), void *state);
/* For an exchange that may have no caller. */
void timer_start_for(struct timer *timer, struct exchange *exchange, uint64_t delay_ms,
                     void (*fire)(void *state), void *state);
void timer_cancel(struct timer *timer);

#endif
