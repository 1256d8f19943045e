/*
 * cleanup_plan - decides from several nodes' pages of a list which values a clean-up removes.
 *
 * It does no I/O. The pages begin at one cursor, but may differ, because values change and nodes
 * lag or lie. A value counts as old if f + 1 nodes say so and none knows a later write, so no
 * single node can have a young value removed. A large set comes in parts, and all of them have to
 * be old.
 */
#ifndef APM2_OBSERVE_CLEANUP_PLAN_H
#define APM2_OBSERVE_CLEANUP_PLAN_H

#include <jansson.h>

#include "common/pure/observe/entry.h"

/* The caller sets the members down to `values`, and zeroes the rest. */
struct cleanup_plan {
    struct span space, prefix, kind; /* borrowed; an empty kind stands for any */
    uint64_t before_ms;              /* only values whose last write is earlier; UINT64_MAX: any */
    uint64_t listed_ms;              /* by this host's clock; the removal spares later writes */
    struct entry_key cursor; /* where the next pages begin; after the last ones it is empty */
    json_t *values;          /* the chosen {"id", "kind"}, at most those of one report */

    bool is_in_set; /* the cursor is within a set whose parts were old so far */
    uint64_t n_listed;
    uint64_t newest_ms; /* the last write after `listed_ms` that f + 1 nodes show; 0: none */
    uint64_t n_newer;   /* chosen values for which fewer show such a write */
};

/* False: the text is not the `next` of a page. An empty text gives an empty key. */
bool cleanup_cursor_read(const char *text, struct entry_key *ret_cursor);

/* Takes the nodes' answers, and moves the cursor. False: fewer than `n_needed`, which is f + 1,
 * lead beyond the cursor, and nothing has changed. */
bool cleanup_plan_take(struct cleanup_plan *plan, const json_t *pages, uint32_t n_needed);

#endif
