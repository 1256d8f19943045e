/*
 * indirect_end - the height at which a row has ended with its session or with a capability.
 *
 * Pure, and not a part of the state. One event can end any number of rows without touching them, so
 * the undo log gets no entry for them then. A list of an earlier height still has to show them.
 * Each cause therefore keeps its height: a capability in itself, and a session in `ended_sessions`.
 * A cause that is not remembered, as after a state was loaded, has the height 0.
 */
#ifndef APM2_AUTHORITY_INDIRECT_END_H
#define APM2_AUTHORITY_INDIRECT_END_H

#include "services/consensus/authority/state.h"

#define NOT_ENDED UINT64_MAX

/* A session is needed here until its last member is removed, which is usually in the same block. */
#define ENDED_SESSION_SETS 2048u
#define ENDED_SESSION_WAYS 8u

/* The times of a lease as they were before `ended_height`. */
struct former_term {
    uint64_t ended_height;
    uint64_t expires_at_ms, free_at_ms, over_at_ms, ttl_ms;
};

/* A set-associative cache, in which the oldest end gives way. All zero, it is empty. */
struct ended_sessions {
    struct ended_session {
        uint64_t reference; /* undo_reference of its id */
        struct former_term term;
    } sets[ENDED_SESSION_SETS][ENDED_SESSION_WAYS];
};

/* Before a lease that has members leaves the table. */
void indirect_end_note_session(struct authority *authority, uint32_t slot);

/* Returns the height of the lease's indirect end, or NOT_ENDED. `view` is its view_lease, and gets
 * the times that the lease had before. */
uint64_t indirect_end_of_lease(const struct authority *authority, uint32_t slot,
                               struct lease_view *view);

#endif
