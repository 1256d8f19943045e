/*
 * exchange_life - begins, finishes and frees exchanges.
 */
#ifndef APM2_GATEWAY_EXCHANGE_LIFE_H
#define APM2_GATEWAY_EXCHANGE_LIFE_H

#include "services/gateway/server/exchange_state.h"

struct exchange *exchange_new(struct connection *connection, const struct transport *transport);
/* It is over. May be repeated. */
void exchange_finish(struct exchange *exchange);
/* Also releases its state. */
void exchange_free(struct exchange *exchange);

/* Releases the state of all that are over. Call it after each callback into an API. */
void exchanges_release(struct server *server);

#endif
