/*
 * indirect_end - the height at which a row has ended with its session or with a capability.
 *
 * Pure, and not a part of the state. One event can end any number of rows without touching them, so
 * the undo log gets no entry for them then. A list of an earlier height still has to show them.
 * Each cause therefore keeps its height: a capability in itself, and a session in `past_sessions`
 * until its last member is removed. A cause from before the state was loaded has the height 0.
 *
 * A released lease can also lose or gain an heir before it is removed (heir_changes.h). Whether it
 * was held between its release and that change is unknown, and a list of such a height is refused.
 */
#ifndef APM2_AUTHORITY_INDIRECT_END_H
#define APM2_AUTHORITY_INDIRECT_END_H

#include "services/consensus/authority/state/state.h"

#define NOT_ENDED UINT64_MAX

/* It includes `from` and excludes `to`. An empty one is all zero. */
struct height_range {
    uint64_t from, to;
};

struct indirect_end {
    uint64_t height;             /* or NOT_ENDED */
    struct height_range unknown; /* `height` says nothing about these */
};

/* The times of a lease as they were before its end. */
struct former_term {
    struct indirect_end end;
    uint64_t expires_at_ms, free_at_ms, over_at_ms, ttl_ms;
};

/* What the members of a session need to know after it has been removed, or charged to its heir. */
struct past_session {
    struct former_term term;
    uint32_t n_orphans; /* 0: the session is still in the table of leases */
};

/* Before a lease leaves the table. */
void indirect_end_note_removal(struct authority *authority, uint32_t slot);
/* Before a lease is charged to its heir. */
void indirect_end_note_inheritance(struct authority *authority, uint32_t slot);
/* Before T0 ends the leases of this root. */
void indirect_end_note_era(struct authority *authority, struct capability *root);

/* `view` is the lease's view_lease, and gets the times that the lease had before its end. */
struct indirect_end indirect_end_of_lease(const struct authority *authority, uint32_t slot,
                                          struct lease_view *view);

#endif
