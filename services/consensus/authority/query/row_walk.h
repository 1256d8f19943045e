/*
 * row_walk - the rows of a table, as they are or as they were after an earlier block.
 *
 * Pure. Rows come in the order of their slots, which is the same on all validators. So all that
 * have executed a height find the same facts for it, however far they have come since. Rows borrow
 * from the walk and from the state, and are valid until the next row or block.
 */
#ifndef APM2_AUTHORITY_ROW_WALK_H
#define APM2_AUTHORITY_ROW_WALK_H

#include "services/consensus/authority/history/row_view.h"

/* One walk through the past looks at so many slots. */
#define ROW_WALK_SLOTS 8192u

struct row_search {
    enum row_table table;
    struct span space;  /* one that exists; ignored for actors */
    struct span prefix; /* of the rows' names */
    uint32_t first_slot;
};

struct row_walk {
    const struct authority *authority;
    struct row_search search;
    uint32_t space;
    uint32_t slot, end_slot;
    uint64_t height; /* UINT64_MAX: the present */
    /* The walk has met a lease of which it cannot tell whether it was held at that height. Its rows
     * must not be used then. This never happens at the newest height. */
    bool has_failed;
    union row_view view;
    uint32_t undone[ROW_WALK_SLOTS]; /* by slot from the first: the number of its entry + 1 */
};

/* Through `n_slots` of the present state. */
void row_walk_begin(struct row_walk *walk, const struct authority *authority,
                    const struct row_search *search, uint32_t n_slots);

/* May authority_past_records be asked about this height? `present` is the newest executed. */
bool authority_remembers(const struct authority *authority, uint64_t height, uint64_t present);
/* The same for the walks below, with this search. Check `has_failed` after such a walk too. */
bool authority_remembers_rows(const struct authority *authority, const struct row_search *search,
                              uint64_t height, uint64_t present);

void row_walk_begin_past(struct row_walk *walk, const struct authority *authority,
                         const struct row_search *search, uint64_t height);
/* Only through the lease whose resource is the search's prefix. */
void row_walk_begin_past_lease(struct row_walk *walk, const struct authority *authority,
                               const struct row_search *search, uint64_t height);

/* How many records the namespace had. False: as many as now. */
bool authority_past_records(const struct authority *authority, struct span space, uint64_t height,
                            uint64_t *ret_n_records);

bool row_walk_next(struct row_walk *walk, struct row *ret_row);
/* The slot at which the next walk goes on; 0: the table ends here. */
uint32_t row_walk_cursor(const struct row_walk *walk);

#endif
