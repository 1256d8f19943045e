/*
 * caller_session - opens and closes a caller's session with the cluster.
 */
#ifndef APM2_GATEWAY_CALLER_SESSION_H
#define APM2_GATEWAY_CALLER_SESSION_H

#include "services/gateway/server/caller.h"
#include "services/gateway/server/server_state.h"

/* Opens its session, unless it is open. */
bool caller_connect(struct caller *caller, struct apm2_error_detail *ret_detail);
/* Ends its exchanges and its session, and frees it. */
void caller_close(struct caller **caller);
/* Collects the threads that have closed a session, or waits for all of them. */
void callers_collect(struct callers *callers, bool must_wait);

#endif
