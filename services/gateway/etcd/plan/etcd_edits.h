/*
 * etcd_edits - a request as the edits of one event.
 *
 * No I/O. The edits borrow from the request, the store and the arena.
 */
#ifndef APM2_ETCD_EDITS_H
#define APM2_ETCD_EDITS_H

#include "common/pure/object/object_edit.h"
#include "services/gateway/etcd/plan/etcd_parse.h"
#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/store/etcd_store.h"

/* What the gateway last saw. It gives the sizes of ranges, and what a put keeps. */
struct etcd_guess {
    const struct etcd_store *store;
    uint64_t revision;
    bool is_generous; /* a range has outgrown an earlier guess, so declare as much as is allowed */
};

/* The whole request with both branches, for the validators to evaluate. Where the edits rely on the
 * guess, a wrong one rejects the event. False: edits cannot express this request. */
bool etcd_edits_of_request(struct etcd_parser *parser, const struct etcd_op *request,
                           const struct etcd_guess *guess, struct object_edits *ret_edits);

/* Watchers get an event's deleted ranges last, in the order of their names. Would that reorder the
 * request's changes? */
bool etcd_edits_reorder(const struct etcd_plan *plan);

/* The plan's changes, on the condition that its decisive reads still hold. */
void etcd_edits_of_plan(const struct etcd_plan *plan, struct object_edits *ret_edits);

#endif
