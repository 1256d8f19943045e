/*
 * server - the gateway's part in the service frame.
 *
 * One thread reads a request, starts its calls, and writes its answer. The only hand-overs are
 * those to the engine of the caller's session and back.
 */
#ifndef APM2_GATEWAY_SERVER_H
#define APM2_GATEWAY_SERVER_H

#include "services/gateway/server/server_state.h"

/* `server` is zeroed. Logs why it fails. Call server_stop in any case. */
[[nodiscard]] enum apm_err server_start(struct server *server, struct service_env *env,
                                        const struct api *const *apis);

/* For struct service. The state is the server. */
void server_turn(void *state, uint64_t now_ms);
uint64_t server_deadline_ms(void *state);
bool server_drain(void *state);
void server_stop(void *state);
void server_reload(void *state);
void server_health(void *state, struct health *health);

#endif
