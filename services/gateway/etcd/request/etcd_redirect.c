#include "services/gateway/etcd/request/etcd_redirect.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"

bool etcd_redirect_is_possible(const struct etcd_request *request)
{
    const char *const *urls = exchange_gateway_urls(request->exchange);

    return urls[0] != nullptr && urls[1] != nullptr;
}

/* Only the Go client sends this header. */
bool etcd_redirect_is_invisible(const struct etcd_request *request)
{
    return exchange_is_grpc(request->exchange) &&
           exchange_header(request->exchange, "client-api-version") != nullptr;
}

struct etcd_redirect etcd_redirect_begin(const struct etcd_request *request,
                                         enum etcd_redirect_kind kind, struct span identity)
{
    struct etcd_redirect redirect = {.kind = kind, .since_ms = clock_mono_ms()};

    memcpy(&redirect.digest, hash_bytes(identity).b, sizeof(redirect.digest));
    exchange_note_attempt(request->exchange, redirect.digest);
    return redirect;
}

bool etcd_redirect_is_due(const struct etcd_request *request, const struct etcd_redirect *redirect)
{
    const bool is_stuck = exchange_client_is_stuck(request->exchange);
    const uint64_t now_ms = clock_mono_ms();

    if (!etcd_redirect_is_possible(request))
        return false;
    if (exchange_is_stopping(request->exchange))
        return true;
    if (!etcd_redirect_is_invisible(request))
        return !is_stuck && now_ms >= request->memory->mirror.expected_ms;
    return !is_stuck || now_ms >= redirect->since_ms + (redirect->kind == ETCD_REDIRECT_WATCH
                                                            ? ETCD_REDIRECT_WATCH_MS
                                                            : ETCD_REDIRECT_CALL_MS);
}

void etcd_redirect_send(struct etcd_request *request, const struct etcd_redirect *redirect)
{
    static const struct etcd_error elsewhere = {
        ETCD_UNAVAILABLE, "this gateway has not loaded this caller's keys or their history; send "
                          "the request to another gateway, or again later"};

    exchange_note_sent_away(request->exchange, redirect->digest);
    exchange_add_header(request->exchange, "Retry-After", "1");
    if (redirect->kind == ETCD_REDIRECT_OTHER_CALL && etcd_redirect_is_invisible(request))
        etcd_request_refuse(request, ETCD_NOT_BEGUN);
    else
        etcd_request_fail(request, &elsewhere);
}
