/*
 * openapi - the OpenAPI file of the native API, made from its routes and their shapes.
 */
#ifndef APM2_NATIVE_OPENAPI_H
#define APM2_NATIVE_OPENAPI_H

#include <jansson.h>

#include "services/gateway/server/api.h"

/* A new reference. It describes every route whose data is a struct operation. */
json_t *openapi_of(const struct route *routes);

#endif
