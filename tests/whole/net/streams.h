/*
 * streams - the TCP connections between clients and gateways, and the gateways' epoll.
 *
 * A stream has no delay and no limit. A client that stops reading holds its gateway up through the
 * flow control of HTTP/2. The faults of the network strike between gateways and nodes.
 */
#ifndef APM2_WHOLE_STREAMS_H
#define APM2_WHOLE_STREAMS_H

#include "tests/whole/system/descriptor.h"

/* Returns a descriptor of the running process, or -1 if nothing listens on that host. */
int stream_connect(const struct host *host);

#endif
