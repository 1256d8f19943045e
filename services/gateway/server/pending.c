#include "services/gateway/server/pending.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/server.h"
#include "services/gateway/server/timers.h"

/* After this, the sockets and the other callers have their turn. */
#define SLICE_US 1000u

void pending_start(struct pending *pending, struct apm2_call *call, pending_fn *done, void *state)
{
    MUST(pending->call == NULL && call != NULL);
    *pending = (struct pending){call, done, state};
    apm2_call_set_context(call, pending);
}

void pending_cancel(struct pending *pending)
{
    apm2_call_close(&pending->call);
}

void pendings_turn(struct caller *caller)
{
    uint64_t until_us = clock_mono_us() + SLICE_US;
    struct apm2_call *call;

    while (clock_mono_us() < until_us && (call = apm2_session_next(caller->session)) != NULL) {
        struct pending *pending = apm2_call_context(call);
        MUST(pending != NULL && pending->call == call);
        pending->call = NULL;
        pending->done(pending->state, call);
        apm2_call_close(&call);
        exchanges_release(caller->server);
    }
}

void timer_set(struct timer *timer, struct server *server, uint64_t delay_ms,
               void (*fire)(void *state), void *state)
{
    uint64_t now_ms = clock_mono_ms();

    timer->agenda = &server->agenda;
    timer->fire = fire;
    timer->state = state;
    timer_heap_set(timer->agenda, &timer->alarm,
                   delay_ms < CLOCK_NEVER - now_ms ? now_ms + delay_ms : CLOCK_NEVER);
}

void timer_start(struct timer *timer, struct caller *caller, uint64_t delay_ms,
                 void (*fire)(void *state), void *state)
{
    timer_set(timer, caller->server, delay_ms, fire, state);
}

void timer_cancel(struct timer *timer)
{
    if (timer->agenda != NULL)
        timer_heap_set(timer->agenda, &timer->alarm, CLOCK_NEVER);
}

void timers_turn(struct server *server, uint64_t now_ms)
{
    uint64_t until_us = clock_mono_us() + SLICE_US;
    struct heap_timer *alarm;

    while (clock_mono_us() < until_us &&
           (alarm = timer_heap_take(&server->agenda, now_ms)) != NULL) {
        struct timer *timer = OWNER_OF(alarm, struct timer, alarm);
        timer->fire(timer->state);
        exchanges_release(server);
    }
}
