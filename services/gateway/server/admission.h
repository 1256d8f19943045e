/*
 * admission - decides from a request's head whether it may go on.
 *
 * Each function returns false after it has refused the exchange.
 */
#ifndef APM2_GATEWAY_ADMISSION_H
#define APM2_GATEWAY_ADMISSION_H

#include "services/gateway/server/exchange.h"

/* Keeps other web sites from using a browser's credentials, or its access to loopback: by a form or
 * a script (Origin, Sec-Fetch-Site), or by a name of theirs that resolves to the gateway (Host).
 * Sets the exchange's base URL. */
bool admission_check_site(struct exchange *exchange, struct span host); /* data nullptr: none */

/* Only sets the base URL. Browsers cannot speak gRPC here, and its clients may name any host. */
void admission_name_site(struct exchange *exchange, struct span host);

/* Interrupts the exchange when its credentials end. Call it again after the caller's have changed.
 */
void admission_watch_credential(void *state);

/* Finds the caller, checks its limits, and attaches the exchange to it. It also returns false
 * if it has set `awaits_keys`. */
bool admission_check_caller(struct exchange *exchange);

#endif
