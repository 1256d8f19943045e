/*
 * gzip - inflates a compressed message, up to a limit. No I/O.
 */
#ifndef APM2_GATEWAY_GZIP_H
#define APM2_GATEWAY_GZIP_H

#include "common/platform/os/buf.h"

enum gzip_result { GZIP_OK, GZIP_DAMAGED, GZIP_TOO_LARGE };

/* Appends to `plain`, whose maximum is the limit. It also takes zlib's format, which gRPC calls
 * "deflate". */
enum gzip_result gzip_inflate(struct span packed, struct buf *plain);

#endif
