/*
 * client - a worker that uses etcd's API, and changes between the gateways.
 */
#ifndef APM2_WHOLE_ETCD_CLIENT_H
#define APM2_WHOLE_ETCD_CLIENT_H

#include "tests/whole/etcd/gateways.h"
#include "tests/whole/net/rpc.h"
#include "tests/whole/workloads/worker.h"

/* etcd's texts, which clients match exactly. */
#define ERROR_COMPACTED "etcdserver: mvcc: required revision has been compacted"
#define ERROR_FUTURE "etcdserver: mvcc: required revision is a future revision"
#define ERROR_NO_SPACE "etcdserver: mvcc: database space exceeded"
#define ERROR_NO_KEY "etcdserver: key not found"
#define ERROR_NO_LEASE "etcdserver: requested lease not found"
#define ERROR_NO_LEADER "etcdserver: no leader"
#define ERROR_DENIED "etcdserver: permission denied"

struct etcd_client {
    struct worker *worker;
    const struct gateway_caller *caller;
    struct keyspace *space;
    struct rpc_channel channels[GATEWAYS];
    uint32_t gateway;               /* of the next call */
    bool is_pinned;                 /* it keeps that gateway */
    uint32_t demands_leader_one_in; /* of its calls; 0: none does */
    int64_t lease;                  /* the last one that it was granted */
};

struct etcd_call {
    struct etcd_client *client;
    struct gateway *gateway;
    struct rpc *rpc;
    const char *name;
    const void *request;    /* nullptr for a stream */
    int64_t first_revision; /* the present one when it began */
    uint64_t began_us, began_wall_ms, until_us;
    bool needs_leader;
};

struct etcd_client *client_new(struct worker *worker, const struct gateway_caller *caller);
/* The one that the worker keeps between its steps. */
struct etcd_client *client_of(struct worker *worker);
/* The same for a workload that can do with the rights of guest.h. */
struct etcd_client *client_or_guest_of(struct worker *worker);

/* Without a request, this opens a stream. */
struct etcd_call call_start(struct etcd_client *client, const char *method, const void *request);
void call_send(const struct etcd_call *call, const void *message);
/* The next message of a stream. nullptr: the stream is over, or that time has come. */
void *call_receive(const struct etcd_call *call, const ProtobufCMessageDescriptor *type,
                   uint64_t until_us);
/* The next message. nullptr: the call has failed, or the client has given up. Without a decision,
 * the worker's step counts as failed. */
void *call_await(const struct etcd_call *call, const ProtobufCMessageDescriptor *type);

/* These are for calls that have failed. */
bool call_is_undecided(const struct etcd_call *call);
bool call_got(const struct etcd_call *call, const char *error);
/* In a run with small limits, a lease or a lock may find no room. */
bool call_lacks_room(const struct etcd_call *call);
/* It is a violation if the call was refused, unless the model allows that. */
void call_check_failure(const struct etcd_call *call, bool may_be_refused);

#endif
