/*
 * grpc_answer - writes the answer of a gRPC call: its head, its messages and its status.
 *
 * Private to the transport in grpc.c, which reads the request.
 */
#ifndef APM2_GRPC_ANSWER_H
#define APM2_GRPC_ANSWER_H

#include "services/gateway/server/grpc.h"

#define GRPC_PREFIX_BYTES 5u /* a flag for compression, and the message's size */
#define GRPC_MEDIA_TYPE "application/grpc"

enum {
    GRPC_CODE_DEADLINE = 4,
    GRPC_CODE_EXHAUSTED = 8,
    GRPC_CODE_UNIMPLEMENTED = 12,
    GRPC_CODE_INTERNAL = 13,
    GRPC_CODE_UNAVAILABLE = 14
};

void grpc_answer_begin(struct exchange *exchange, const char *content_type);
/* Room for the next message. nullptr: the call is over. */
uint8_t *grpc_answer_add(struct exchange *exchange, size_t size);
void grpc_answer_end(struct exchange *exchange, unsigned code, const char *message);
/* With a status of HTTP, for a request that is no gRPC call. */
void grpc_answer_refuse(struct grpc_call *call, unsigned status);
/* Ends the call without a status. */
void grpc_answer_cut(struct exchange *exchange);
/* The call is cut unless the client sends or reads something within that time. */
void grpc_expect_progress(struct grpc_call *call, uint64_t within_ms);

#endif
