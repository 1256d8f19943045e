#include "services/gateway/etcd/etcd.h"

#include <stdlib.h>

#include "services/gateway/etcd/steps/etcd_cursor.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/mirror/etcd_mirrors.h"
#include "services/gateway/etcd/request/etcd_request.h"

static void open_caller(struct caller *caller, void *mirrors)
{
    struct etcd_memory *memory = caller_state(caller, &etcd_api);

    etcd_mirrors_add(mirrors, &memory->mirror, caller);
    memory->survey.mirror = &memory->mirror;
}

static void close_caller(struct caller *, void *state)
{
    struct etcd_memory *memory = state;

    etcd_lock_cancel_withdrawals(&memory->withdrawals);
    etcd_cursors_close(&memory->cursors);
    etcd_survey_close(&memory->survey);
    etcd_mirror_close(&memory->mirror);
    free(memory->leases);
}

static void fail(struct exchange *exchange, enum etcd_error_kind kind, const char *detail)
{
    struct etcd_request request;
    struct etcd_error error;

    (void)etcd_error_explain(&error, kind, "%s", detail);
    etcd_request_begin(&request, exchange);
    etcd_request_fail(&request, &error);
    etcd_request_release(&request);
}

static void refuse(struct exchange *exchange, const struct exchange_refusal *refusal)
{
    static const enum etcd_error_kind kinds[] = {
        [REFUSAL_MALFORMED] = ETCD_MALFORMED,
        [REFUSAL_NO_CREDENTIALS] = ETCD_NO_USER,
        [REFUSAL_WRONG_CREDENTIALS] = ETCD_INVALID_TOKEN,
        [REFUSAL_LARGE_TOKEN] = ETCD_LARGE_TOKEN,
        [REFUSAL_FOREIGN_SITE] = ETCD_DENIED,
        [REFUSAL_NO_ROUTE] = ETCD_NO_ROUTE,
        [REFUSAL_WRONG_METHOD] = ETCD_WRONG_METHOD,
        [REFUSAL_TOO_LARGE] = ETCD_TOO_LARGE,
        [REFUSAL_TOO_MANY] = ETCD_TOO_MANY_REQUESTS,
        [REFUSAL_UNAVAILABLE] = ETCD_UNAVAILABLE,
        [REFUSAL_INTERRUPTED] = ETCD_UNDECIDED,
    };
    static_assert(N_ELEMENTS(kinds) == REFUSAL_END, "each refusal has an error");

    fail(exchange, kinds[refusal->kind], refusal->message);
}

static void refuse_unimplemented(struct exchange *exchange)
{
    fail(exchange, ETCD_UNIMPLEMENTED, exchange_route(exchange)->data);
}

static void enter(struct exchange *exchange, void (*handle)(struct exchange *exchange))
{
    if (etcd_lacks_leader(exchange) && etcd_demands_leader(exchange))
        fail(exchange, ETCD_NO_LEADER, "");
    else
        handle(exchange);
}

#define ENTRY(path, method, handle, flags)                                                         \
    static void enter_##handle(struct exchange *exchange)                                          \
    {                                                                                              \
        enter(exchange, handle);                                                                   \
    }
ETCD_CALLS(ENTRY)

/* Clients choose the first segment by the version of etcd that they expect. */
#define ROUTE(path, handle, flags, data)                                                           \
    {"POST", "/v3" path, handle, flags, data}, {"POST", "/v3beta" path, handle, flags, data},      \
    {                                                                                              \
        "POST", "/v3alpha" path, handle, flags, data                                               \
    }
#define CALL(path, handle, flags) ROUTE(path, enter_##handle, flags, nullptr)
#define UNIMPLEMENTED(path, why) ROUTE(path, refuse_unimplemented, ROUTE_RAW_BODY, why)

#define JSON_ROUTE(path, method, handle, flags) CALL(path, handle, flags),
#define GRPC_ROUTE(path, method, handle, flags) {nullptr, method, enter_##handle, flags, nullptr},

static const struct route grpc_routes[] = {
    {nullptr, "/grpc.health.v1.Health/Check", etcd_health_check, ROUTE_OPEN, nullptr},
    {nullptr, "/grpc.health.v1.Health/Watch", etcd_health_watch, ROUTE_OPEN, nullptr},
    {nullptr, "/etcdserverpb.Maintenance/Snapshot", refuse_unimplemented, 0,
     "snapshots; back up the ledger instead, see `apm2 help ledger`"},
    ETCD_CALLS(GRPC_ROUTE){nullptr, nullptr, nullptr, 0, nullptr},
};

static const struct route routes[] = {
    ETCD_CALLS(JSON_ROUTE) /* and the older paths of three: */
    CALL("/kv/lease/revoke", etcd_lease_revoke, 0),
    CALL("/kv/lease/timetolive", etcd_lease_time_to_live, 0),
    CALL("/kv/lease/leases", etcd_lease_list, 0),
    {"GET", "/version", etcd_server_version, ROUTE_OPEN | ROUTE_RAW_BODY, nullptr},
    {"GET", "/health", etcd_health, ROUTE_OPEN | ROUTE_RAW_BODY | ROUTE_REPEATS, nullptr},
    {"GET", "/livez", etcd_health_live, ROUTE_OPEN | ROUTE_RAW_BODY | ROUTE_REPEATS, nullptr},
    {"GET", "/livez/{}", etcd_health_live, ROUTE_OPEN | ROUTE_RAW_BODY | ROUTE_REPEATS, "one"},
    {"GET", "/readyz", etcd_health_ready, ROUTE_OPEN | ROUTE_RAW_BODY | ROUTE_REPEATS, nullptr},
    {"GET", "/readyz/{}", etcd_health_ready, ROUTE_OPEN | ROUTE_RAW_BODY | ROUTE_REPEATS, "one"},
    {"GET", "/metrics", etcd_health_metrics, ROUTE_RAW_BODY, nullptr},

    UNIMPLEMENTED("/auth/{*}", "users and roles; manage callers with `apm2 gateway`"),
    UNIMPLEMENTED("/cluster/{*}", "changes of members; see `apm2 help consensus`"),
    UNIMPLEMENTED("/maintenance/{*}",
                  "snapshots, hashes and moving the leader; see `apm2 help ledger`"),
    {"*", "/v2/{*}", refuse_unimplemented, ROUTE_OPEN | ROUTE_RAW_BODY,
     "etcd's v2 API; configure the client for v3, as with Patroni's section etcd3"},
    {nullptr, nullptr, nullptr, 0, nullptr},
};

static const char *const realms[] = {"/v3/", "/v3beta/", "/v3alpha/", nullptr};

const struct api etcd_api = {
    .routes = routes,
    .grpc_routes = grpc_routes,
    .realms = realms,
    .refuse = refuse,
    .caller_state_size = sizeof(struct etcd_memory),
    .checks_key_rights = true,
    .state_size = sizeof(struct etcd_mirrors),
    .tend = etcd_mirrors_tend,
    .open_caller = open_caller,
    .close_caller = close_caller,
};
