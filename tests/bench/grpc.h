/*
 * grpc - as much of a gRPC client as it takes to time calls to etcd.
 *
 * HTTP/2 (RFC 9113) with one fixed block of headers for each request. Of an answer, only its end
 * and whether it has a body are reported. A broken connection ends the program.
 */
#ifndef APM2_BENCH_GRPC_H
#define APM2_BENCH_GRPC_H

#include <gnutls/gnutls.h>

#include "common/pure/base/ids.h"

#define GRPC_STREAMS                                                                               \
    1024u /* a call must end before this many later ones have begun on its line                    \
           */
#define GRPC_FRAME_HEAD 9u
#define GRPC_FRAME_MAX 16384u /* what each side takes without being asked */

struct grpc_stream {
    uint64_t tag;  /* the caller's */
    bool has_body; /* the call has succeeded */
};

struct grpc_line {
    int fd;
    gnutls_session_t tls; /* nullptr: the line is not encrypted */
    uint32_t next;        /* stream */
    int64_t credit;       /* bytes it still takes */
    struct grpc_stream streams[GRPC_STREAMS];
    uint8_t in[4 * (GRPC_FRAME_HEAD + GRPC_FRAME_MAX)];
    size_t n_in;
    uint64_t n_data_frames; /* that have arrived; the caller may reset it */
};

typedef void grpc_on_end(void *context, const struct grpc_stream *stream);

/* To etcd's client port at an IPv4 address. ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY switch on
 * mutual TLS. */
void grpc_connect(struct grpc_line *line, const char *address);
/* False: the line takes no more now. */
bool grpc_call(struct grpc_line *line, const char *path, struct span message, uint64_t tag);
/* Blocks until something arrives, and reports each call that has ended. */
void grpc_receive(struct grpc_line *line, grpc_on_end *on_end, void *context);

/* Writes the head of a protobuf field of `size` bytes, and returns where they go. */
uint8_t *grpc_put_field(uint8_t *at, uint32_t number, size_t size);

#endif
