/*
 * stream - the server's side of the streams in exchange.h.
 */
#ifndef APM2_GATEWAY_STREAM_H
#define APM2_GATEWAY_STREAM_H

#include "services/gateway/server/exchange_state.h"

/* Its caller has too many. */
void stream_refuse_watch(struct exchange *exchange);

/* Something was added to its backlog. */
void stream_note_backlog(struct exchange *exchange);

/* Asks the API for more if a full backlog has drained. */
void stream_refill(struct exchange *exchange);

#endif
