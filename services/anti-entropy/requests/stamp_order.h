/*
 * stamp_order - finds the items of a new report that would have no effect because of their stamps.
 *
 * The merge orders writes and removals by their authors' clocks. A write from a slow clock would
 * vanish behind a removal that came before it, and a removal from a slow clock would leave a value.
 * The node that knows the earlier report therefore names a stamp, and the client signs again.
 */
#ifndef APM2_ANTI_ENTROPY_STAMP_ORDER_H
#define APM2_ANTI_ENTROPY_STAMP_ORDER_H

#include "services/anti-entropy/merged/merged.h"

/* A report that only removes is compared item by item if it has at most so many. */
#define STAMP_ORDER_REMOVALS_MAX 16u

struct stamp_order {
    uint64_t least_stamp; /* that would give every item its effect; 0: the report's own does */
    uint64_t n_newer;     /* removals that are known to leave a value */
};

/* False: no known report can be in the way. This reads no rows, so most reports cost nothing. */
bool stamp_order_is_in_doubt(const struct merged_state *state, const struct carried *report);
/* `is_merged`: the live state has all stored records about the report's ids. Only a report without
 * writes may be checked before that. */
struct stamp_order stamp_order_check(struct merged_state *state, const struct carried *report,
                                     bool is_merged);

#endif
