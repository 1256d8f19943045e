/*
 * etcd - etcd's v3 API as gRPC and as JSON, translated onto objects and leases.
 *
 * docs/etcd.md says what is supported. README.md beside this file maps the parts.
 */
#ifndef APM2_GATEWAY_ETCD_H
#define APM2_GATEWAY_ETCD_H

#include "services/gateway/server/api.h"

extern const struct api etcd_api;

#endif
