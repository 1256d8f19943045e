/*
 * awaited - merges the stored records that a request has to see, and no others.
 *
 * A request sees every record about its ids that was stored here before it came. It spends its own
 * turns on merging them, so it never queues behind another tenant's work. There are two exceptions,
 * so that neither a tenant nor a lying node can hold up others: a request passes another node's
 * queue that lags, and a list passes a report that takes long to merge.
 */
#ifndef APM2_MERGED_AWAITED_H
#define APM2_MERGED_AWAITED_H

#include "services/anti-entropy/merged/merged.h"

struct awaited {
    struct span space;
    struct id_range ids;
    uint64_t tenant; /* all reports of this tenant are awaited too; 0: of none */
    uint64_t came_ms;
    uint64_t *serial; /* of the first job that came later; the request keeps it, beginning with 0 */
};

/* Does about a slice of the work. Returns true if nothing is left. */
bool awaited_merge(struct merged_state *state, const struct awaited *awaited);
/* Only the first part of that: puts the namespace's stored records into the backlog. */
bool awaited_read(struct merged_state *state, const struct awaited *awaited);

/* What one tenant has in the backlog of a namespace. */
struct tenant_backlog {
    uint64_t n_items, n_bytes;
    struct merge_queue *accepted_here; /* nullptr: nothing that this node has accepted */
    struct merge_queue *earliest;      /* by its first record; nullptr: there is none */
};
struct tenant_backlog awaited_of_tenant(const struct merged_state *state, struct span space,
                                        uint64_t tenant);

#endif
