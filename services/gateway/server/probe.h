/*
 * probe - finds out for /readyz whether f + 1 validators answer.
 *
 * The gateway has no key of its own, so it asks with a caller's session.
 */
#ifndef APM2_GATEWAY_PROBE_H
#define APM2_GATEWAY_PROBE_H

#include "services/gateway/server/server_state.h"

void probe_start(struct probe *probe, struct server *server);
void probe_stop(struct probe *probe);
/* Before the caller is closed. */
void probe_forget(struct probe *probe, const struct caller *caller);
/* A few times a second. */
void probe_tend(struct probe *probe);
void probe_report(const struct probe *probe, struct health *health);

#endif
