/*
 * answer - the server's side of the answers and refusals in exchange.h.
 */
#ifndef APM2_GATEWAY_ANSWER_H
#define APM2_GATEWAY_ANSWER_H

#include "services/gateway/server/exchange_state.h"

/* For the metrics. */
void answer_count(struct exchange *exchange, unsigned status);
/* Appends compact JSON and a newline, and drops the reference. */
void answer_print(json_t *json, struct buf *text);

/* Ends a stream, and refuses a request that has no answer yet. */
void exchange_interrupt(struct exchange *exchange);
/* Interrupts and releases all of the caller's, which then have no caller. */
void exchanges_end_caller(struct caller *caller);

#endif
