/*
 * timers - the server's side of the timers in pending.h. Times are clock_mono_ms.
 */
#ifndef APM2_GATEWAY_TIMERS_H
#define APM2_GATEWAY_TIMERS_H

#include "services/gateway/server/pending.h"

struct server;

/* As timer_start, for a timer of no caller. */
void timer_set(struct timer *timer, struct server *server, uint64_t delay_ms,
               void (*fire)(void *state), void *state);

#endif
