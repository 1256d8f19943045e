#include "services/gateway/server/timers.h"

#include "common/platform/os/clock.h"
#include "services/gateway/server/server_state.h"
#include "services/gateway/server/exchange_state.h"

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

void timer_start_for(struct timer *timer, struct exchange *exchange, uint64_t delay_ms,
                     void (*fire)(void *state), void *state)
{
    timer_set(timer, exchange->server, delay_ms, fire, state);
}

void timer_cancel(struct timer *timer)
{
    if (timer->agenda != nullptr)
        timer_heap_set(timer->agenda, &timer->alarm, CLOCK_NEVER);
}
