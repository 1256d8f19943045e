/*
 * server - the gateway's state, and its part in the service frame.
 *
 * One thread reads a request, starts its calls, and writes its answer. The only hand-overs are
 * those to the engine of the caller's session and back.
 */
#ifndef APM2_GATEWAY_SERVER_H
#define APM2_GATEWAY_SERVER_H

#include "common/platform/os/heap_trim.h"
#include "services/gateway/server/callers.h"
#include "services/gateway/server/connections.h"
#include "services/gateway/server/probe.h"
#include "services/gateway/server/renewal.h"

/* Of each caller. */
struct server_limits {
    uint64_t timeout_ms, n_requests, n_watches, rate, n_bytes;
    bool is_timeout_default;
};

struct server {
    struct service_env *env;
    const struct api *const *apis; /* up to a NULL; at most APIS_MAX */
    char *genesis;
    struct apm2_cluster *cluster;

    /* A reload replaces these. */
    struct server_limits limits;
    struct tls *tls; /* NULL: no listener needs it */
    struct urls urls;
    char url_texts[URLS_MAX][URL_BYTES];
    const char *url_list[URLS_MAX + 1];

    struct timer_heap agenda;
    struct callers callers;
    struct listeners listeners;
    struct connections connections;
    struct probe probe;
    struct renewal renewal;
    struct list unparsed; /* exchanges whose large bodies wait for requests_turn */
    struct list over;     /* exchanges whose state has yet to be released */

    struct timer gauges;
    struct heap_trim trim;
    uint64_t n_connections_peak; /* since the heap was trimmed */
    bool is_draining;
    struct timer patience; /* with requests under way, while it drains */
};

/* `server` is zeroed. Logs why it fails. Call server_stop in any case. */
WARN_UNUSED enum apm_err server_start(struct server *server, struct service_env *env,
                                      const struct api *const *apis);

/* For struct service. The state is the server. */
void server_turn(void *state, uint64_t now_ms);
uint64_t server_deadline_ms(void *state);
bool server_drain(void *state);
void server_stop(void *state);
void server_reload(void *state);
void server_health(void *state, struct health *health);

#endif
