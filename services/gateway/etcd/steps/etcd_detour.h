/*
 * etcd_detour - what a range, put, delete or transaction does instead of waiting for the mirror.
 *
 * It goes to another gateway (etcd_redirect.h), or has its old revision read from the validators
 * (etcd_rewind.h). A request that may write is only sent away if its client will repeat it.
 */
#ifndef APM2_ETCD_DETOUR_H
#define APM2_ETCD_DETOUR_H

#include "services/gateway/etcd/request/etcd_redirect.h"
#include "services/gateway/etcd/steps/etcd_rewind.h"

/* A client whose program would see the redirect waits so long for a rewind, from its arrival on. */
#define ETCD_REWIND_PATIENCE_MS 800u

struct etcd_detour {
    struct etcd_request *request;
    const struct etcd_op *op;
    bool may_redirect;
    struct etcd_redirect redirect;
    struct etcd_rewind rewind;
};

enum etcd_detour_step {
    ETCD_DETOUR_WAIT,
    ETCD_DETOUR_PLANNED, /* the plan has the answer, or its error */
    ETCD_DETOUR_ENDED,   /* the request was sent away */
};

struct etcd_detour etcd_detour_of(struct etcd_reads *reads, struct etcd_op *op,
                                  bool names_revision);
/* It is a range at a revision that is known to be old, so reading the present keys is of no use. */
bool etcd_detour_is_certain(const struct etcd_detour *detour);
/* Again and again, while the request needs what is being loaded. */
enum etcd_detour_step etcd_detour_next(struct etcd_detour *detour);
/* For a request that fails for lack of a mirror. Another gateway may have more memory. True: the
 * request was sent there. */
bool etcd_detour_if_outgrown(struct etcd_detour *detour);
/* Also for a zeroed one. */
void etcd_detour_end(struct etcd_detour *detour);

#endif
