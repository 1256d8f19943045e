/*
 * etcd_fallback - what a get, put, delete or transaction does instead of waiting for the mirror
 * to load.
 *
 * The client is sent to another gateway (etcd_redirect.h), or a get at an old revision is read
 * from the validators (etcd_old_range.h). A request that may write is redirected only if its client
 * repeats it without reporting an error, as etcd's Go client does. Such a redirect is *invisible*.
 *
 * For example, a client asks a restarted gateway for the next page of a list. The run calls
 * etcd_fallback_next repeatedly, and gets WAIT while the old range is read, and then PLANNED. If
 * the read takes too long and another gateway is configured, the run gets ENDED.
 */
#ifndef APM2_ETCD_FALLBACK_H
#define APM2_ETCD_FALLBACK_H

#include "services/gateway/etcd/request/etcd_redirect.h"
#include "services/gateway/etcd/steps/etcd_old_range.h"

/* Before a redirect that is not invisible, the request waits for the read from the validators until
 * this long after its arrival. */
#define ETCD_OLD_RANGE_PATIENCE_MS 800u

struct etcd_fallback {
    struct etcd_request *request;
    const struct etcd_op *op;
    bool may_redirect;
    struct etcd_redirect redirect; /* `since_ms` is 0 until a redirect is first considered */
    /* FAILED from the start unless the op is a get at a revision. */
    struct etcd_old_range old_range;
};

enum etcd_fallback_step {
    ETCD_FALLBACK_WAIT,
    ETCD_FALLBACK_PLANNED, /* the plan holds the answer, or an error */
    ETCD_FALLBACK_ENDED,   /* the client was redirected */
};

/* Returns an idle fallback for the op. `names_revision`: some get in the op asks for a revision. */
struct etcd_fallback etcd_fallback_of(struct etcd_reads *reads, struct etcd_op *op,
                                      bool names_revision);
/* True if the op certainly needs history: it is a get at a revision older than one that the gateway
 * has seen, so the current keys cannot answer it. */
bool etcd_fallback_is_certain(const struct etcd_fallback *fallback);
/* Call it repeatedly while the request needs what the mirror is loading. */
enum etcd_fallback_step etcd_fallback_next(struct etcd_fallback *fallback);
/* Call it when a request fails because the caller's keys do not fit into the mirror. Another
 * gateway may have more memory. Returns true if the client was redirected. */
bool etcd_fallback_if_outgrown(struct etcd_fallback *fallback);
/* Stops the read from the validators, and frees it. The fallback may be zeroed. */
void etcd_fallback_end(struct etcd_fallback *fallback);

#endif
