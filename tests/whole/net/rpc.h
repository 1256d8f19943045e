/*
 * rpc - a gRPC client on nghttp2, for one job.
 *
 * A channel reads only while its job is in one of these functions, so a job that sleeps is a client
 * that has paused. Calls and received messages are never freed.
 */
#ifndef APM2_WHOLE_RPC_H
#define APM2_WHOLE_RPC_H

#include <protobuf-c/protobuf-c.h>

#include "common/platform/os/buf.h"
#include "tests/whole/system/job.h"

enum rpc_code {
    RPC_OK = 0,
    RPC_UNIMPLEMENTED = 12,
    RPC_UNAVAILABLE = 14,
    /* These calls have ended without a status from the server. */
    RPC_DISCONNECTED = 100,
    RPC_RESET,
    RPC_CANCELLED,
};

/* It connects whenever a call needs it. Set the first two members, and zero the others. */
struct rpc_channel {
    const struct host *host;
    const char *token;
    int fd;
    struct nghttp2_session *session; /* nullptr: it is not connected */
    struct rpc *newest;
};

struct rpc {
    struct rpc_channel *channel;
    struct rpc *older;
    int32_t id;
    struct buf output, input;
    bool has_sent_all, is_accepted, is_over;
    unsigned code;
    char message[256];
};

struct rpc *rpc_start(struct rpc_channel *channel, const char *method, bool needs_leader);
void rpc_send(struct rpc *rpc, const void *message, bool is_last);
/* nullptr: the call is over, or that time has come. */
void *rpc_receive(struct rpc *rpc, const ProtobufCMessageDescriptor *type, uint64_t until_us);
/* Does nothing to a call that is over. */
void rpc_cancel(struct rpc *rpc);
void rpc_disconnect(struct rpc_channel *channel);

#endif
