/* apm2-gateway: the cluster over HTTP and JSON, for programs that do not link libapm2. */
#include "services/gateway/console/console.h"
#include "services/gateway/etcd/etcd.h"
#include "services/gateway/native/native.h"
#include "services/gateway/server/server.h"

static const struct api *const apis[] = {&etcd_api, &native_api, &console_api, nullptr};
static_assert(N_ELEMENTS(apis) <= APIS_MAX + 1, "a caller has room for the state of each API");

static enum apm_err start(void *state, struct service_env *env)
{
    return server_start(state, env, apis);
}

static const struct service gateway = {
    .name = "apm2-gateway",
    .purpose = "serves the cluster over HTTP: a native JSON API, etcd's, and a console",
    .state_size = sizeof(struct server),
    .sets = CONF_SET_GATEWAY,
    .health_port = SETTING_gateway_health_port,
    .start = start,
    .turn = server_turn,
    .deadline_ms = server_deadline_ms,
    .drain = server_drain,
    .stop = server_stop,
    .reload = server_reload,
    .health = server_health,
};

int main(int argc, char **argv)
{
    return service_main(&gateway, argc, argv);
}
