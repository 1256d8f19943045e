/*
 * native - APM2's own JSON API, under /v1/. docs/http-api.md describes it.
 */
#ifndef APM2_GATEWAY_NATIVE_H
#define APM2_GATEWAY_NATIVE_H

#include "services/gateway/server/api.h"

/* The data of each route is a struct operation (job.h). */
extern const struct api native_api;

#endif
