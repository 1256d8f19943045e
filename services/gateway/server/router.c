#include "services/gateway/server/router.h"

#include <stdio.h>

#include "common/pure/base/must.h"

static bool begins_with(const char *text, const char *beginning)
{
    return strncmp(text, beginning, strlen(beginning)) == 0;
}

static bool match_path(const char *pattern, const char *path, struct route_match *match)
{
    match->n_arguments = 0;
    while (*pattern != 0) {
        if (*pattern != '{') {
            if (*pattern++ != *path++)
                return false;
            continue;
        }
        bool is_rest = begins_with(pattern, "{*}");
        size_t size = strcspn(path, is_rest ? "" : "/");
        if (size == 0)
            return false;
        MUST(match->n_arguments < EXCHANGE_ARGUMENTS_MAX);
        match->arguments[match->n_arguments++] = span_of(path, size);
        path += size;
        pattern += strlen(is_rest ? "{*}" : "{}");
    }
    return *path == 0;
}

static bool takes_method(const struct route *route, const char *method)
{
    return strcmp(route->method, method) == 0 || strcmp(route->method, "*") == 0 ||
           (strcmp(route->method, "GET") == 0 && strcmp(method, "HEAD") == 0);
}

static void allow(struct route_match *match, const char *method)
{
    size_t size = strlen(match->allowed);

    if (strstr(match->allowed, method) == nullptr)
        (void)snprintf(match->allowed + size, sizeof(match->allowed) - size, "%s%s%s",
                       size > 0 ? ", " : "", method, strcmp(method, "GET") == 0 ? ", HEAD" : "");
}

static bool is_in_realm(const struct api *api, const char *path)
{
    for (const char *const *realm = api->realms; realm != nullptr && *realm != nullptr; realm++)
        if (begins_with(path, *realm))
            return true;
    return false;
}

struct route_match router_find(const struct api *const *apis, const char *method, const char *path)
{
    struct route_match match = {0};

    for (const struct api *const *api = apis; *api != nullptr; api++) {
        for (const struct route *route = (*api)->routes; route->path != nullptr; route++) {
            if (!match_path(route->path, path, &match))
                continue;
            match.api = *api;
            if (takes_method(route, method)) {
                match.route = route;
                return match;
            }
            allow(&match, route->method);
        }
    }
    match.n_arguments = 0;
    for (const struct api *const *api = apis; *api != nullptr && match.api == nullptr; api++)
        if (is_in_realm(*api, path))
            match.api = *api;
    return match;
}
