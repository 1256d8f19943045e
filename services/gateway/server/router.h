/*
 * router - finds the route of a request among those of all APIs. No I/O.
 */
#ifndef APM2_GATEWAY_ROUTER_H
#define APM2_GATEWAY_ROUTER_H

#include "services/gateway/server/exchange.h"

struct route_match {
    const struct api *api;     /* nullptr: the path is in no API's realm */
    const struct route *route; /* nullptr: none matches */
    char allowed[64];          /* without a route: the methods that the path has, as for Allow */
    unsigned n_arguments;
    struct span arguments[EXCHANGE_ARGUMENTS_MAX]; /* parts of the path, still encoded */
};

/* `apis` ends with nullptr. */
struct route_match router_find(const struct api *const *apis, const char *method, const char *path);

#endif
