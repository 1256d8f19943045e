/*
 * etcd_redirect - sends a client to another gateway, if its request has to wait for the mirror
 * here.
 *
 * etcd has no redirect. The request ends with code 14 instead, after which clients try their next
 * endpoint. That happens only if gateway_urls lists another gateway. What is best depends on the
 * client:
 *
 *   etcd's Go client   It takes its endpoints in turn, and repeats a call up to 100 times, 25 ms
 *                      apart, without telling its program. So it is sent away at once. If it keeps
 *                      coming back, its request waits, and only now and then looks elsewhere.
 *   all others         The program may see the error, so the request waits while the mirror may
 *                      come in a moment. A client of gRPC that keeps coming back waits to the end.
 */
#ifndef APM2_ETCD_REDIRECT_H
#define APM2_ETCD_REDIRECT_H

#include "services/gateway/etcd/request/etcd_request.h"

/* How long a request of the Go client waits once it has come back. Its 100 attempts have to outlast
 * a load. It resumes a watch any number of times. */
#define ETCD_REDIRECT_CALL_MS 4000u
#define ETCD_REDIRECT_WATCH_MS 250u

enum etcd_redirect_kind { ETCD_REDIRECT_RANGE, ETCD_REDIRECT_OTHER_CALL, ETCD_REDIRECT_WATCH };

/* Zeroed, its request does not wait. */
struct etcd_redirect {
    enum etcd_redirect_kind kind;
    uint64_t digest;
    uint64_t since_ms;
};

bool etcd_redirect_is_possible(const struct etcd_request *request);
bool etcd_redirect_is_invisible(const struct etcd_request *request);

/* The request begins to wait. A repetition of it has the same `identity`. */
struct etcd_redirect etcd_redirect_begin(const struct etcd_request *request,
                                         enum etcd_redirect_kind kind, struct span identity);
bool etcd_redirect_is_due(const struct etcd_request *request, const struct etcd_redirect *redirect);
/* Ends the request, which has changed nothing. */
void etcd_redirect_send(struct etcd_request *request, const struct etcd_redirect *redirect);

#endif
