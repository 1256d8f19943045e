#include "services/gateway/etcd/etcd.h"

#include "services/gateway/etcd/etcd_handlers.h"

static void close_caller(struct caller *caller, void *state)
{
    struct etcd_memory *memory = state;

    (void)caller;
    etcd_lock_cancel_withdrawals(&memory->withdrawals);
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

static void refuse(struct exchange *exchange, const struct refusal *refusal)
{
    static const enum etcd_error_kind kinds[] = {
        [REFUSAL_MALFORMED] = ETCD_MALFORMED,
        [REFUSAL_NO_CREDENTIALS] = ETCD_NO_USER,
        [REFUSAL_WRONG_CREDENTIALS] = ETCD_INVALID_TOKEN,
        [REFUSAL_FOREIGN_SITE] = ETCD_DENIED,
        [REFUSAL_NO_ROUTE] = ETCD_NO_ROUTE,
        [REFUSAL_WRONG_METHOD] = ETCD_WRONG_METHOD,
        [REFUSAL_TOO_LARGE] = ETCD_TOO_LARGE,
        [REFUSAL_TOO_MANY] = ETCD_TOO_MANY_REQUESTS,
        [REFUSAL_UNAVAILABLE] = ETCD_UNAVAILABLE,
        [REFUSAL_INTERRUPTED] = ETCD_UNDECIDED,
    };
    _Static_assert(N_ELEMENTS(kinds) == REFUSAL_END, "each refusal has an error");

    fail(exchange, kinds[refusal->kind], refusal->message);
}

static void refuse_unimplemented(struct exchange *exchange)
{
    fail(exchange, ETCD_UNIMPLEMENTED, exchange_route(exchange)->data);
}

/* Clients choose the first segment by the version of etcd that they expect. */
#define ROUTE(path, handle, flags, data)                                                           \
    {"POST", "/v3" path, handle, flags, data}, {"POST", "/v3beta" path, handle, flags, data},      \
    {                                                                                              \
        "POST", "/v3alpha" path, handle, flags, data                                               \
    }
#define CALL(path, handle, flags) ROUTE(path, handle, flags, NULL)
#define UNIMPLEMENTED(path, why) ROUTE(path, refuse_unimplemented, ROUTE_RAW_BODY, why)

static const struct route routes[] = {
    CALL("/kv/range", etcd_kv_range, 0),
    CALL("/kv/put", etcd_kv_put, 0),
    CALL("/kv/deleterange", etcd_kv_delete, 0),
    CALL("/kv/txn", etcd_kv_txn, ROUTE_RAW_BODY),
    CALL("/watch", etcd_watch, ROUTE_RAW_BODY | ROUTE_WATCH),
    CALL("/lease/grant", etcd_lease_grant, 0),
    CALL("/lease/keepalive", etcd_lease_keep_alive, ROUTE_RAW_BODY),
    CALL("/lease/revoke", etcd_lease_revoke, 0),
    CALL("/kv/lease/revoke", etcd_lease_revoke, 0),
    CALL("/lease/timetolive", etcd_lease_time_to_live, 0),
    CALL("/kv/lease/timetolive", etcd_lease_time_to_live, 0),
    CALL("/lease/leases", etcd_lease_list, 0),
    CALL("/kv/lease/leases", etcd_lease_list, 0),
    CALL("/lock/lock", etcd_lock, 0),
    CALL("/lock/unlock", etcd_lock_release, 0),
    CALL("/auth/authenticate", etcd_server_authenticate, ROUTE_OPEN),
    CALL("/cluster/member/list", etcd_server_members, ROUTE_OPEN),
    CALL("/maintenance/status", etcd_server_status, 0),
    {"GET", "/version", etcd_server_version, ROUTE_OPEN | ROUTE_RAW_BODY, NULL},
    {"GET", "/health", etcd_server_health, ROUTE_OPEN | ROUTE_RAW_BODY, NULL},

    UNIMPLEMENTED("/kv/compaction", "compaction; nodes prune by the setting ledger_retention"),
    UNIMPLEMENTED("/election/{*}", "elections; use /v3/lock/lock, or a key with a lease"),
    UNIMPLEMENTED("/auth/{*}", "users and roles; manage callers with `apm2 gateway`"),
    UNIMPLEMENTED("/cluster/{*}", "changes of members; see `apm2 help consensus`"),
    UNIMPLEMENTED("/maintenance/{*}", "maintenance other than status; see `apm2 help ledger`"),
    {"*", "/v2/{*}", refuse_unimplemented, ROUTE_OPEN | ROUTE_RAW_BODY,
     "etcd's v2 API; configure the client for v3, as with Patroni's section etcd3"},
    {NULL, NULL, NULL, 0, NULL},
};

static const char *const realms[] = {"/v3/", "/v3beta/", "/v3alpha/", NULL};

const struct api etcd_api = {
    .routes = routes,
    .realms = realms,
    .refuse = refuse,
    .caller_state_size = sizeof(struct etcd_memory),
    .close_caller = close_caller,
};
