#include "services/consensus/authority/lease/lease_session.h"

#include "common/pure/event/lease_id.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lookup/lease.h"

/* Makes one ring of two; that of `first` then stands before `second`. */
static void join_rings(struct lease *all, uint32_t first, uint32_t second)
{
    uint32_t last_of_first = all[first].previous, last_of_second = all[second].previous;

    all[last_of_first].next = second;
    all[second].previous = last_of_first;
    all[last_of_second].next = first;
    all[first].previous = last_of_second;
}

/* Returns the one that followed it; SLOT_NONE: it was alone. */
static uint32_t leave_ring(struct lease *all, uint32_t slot)
{
    uint32_t next = all[slot].next, previous = all[slot].previous;

    all[previous].next = next;
    all[next].previous = previous;
    return next == slot ? SLOT_NONE : next;
}

void lease_session_enter(struct authority *authority, uint32_t slot)
{
    struct lease *all = authority->leases;
    uint32_t session = lease_find_id(authority, &all[slot].session);

    all[slot].next = all[slot].previous = slot;
    if (session == SLOT_NONE)
        return;
    all[session].n_members++;
    join_rings(all, slot, session);
}

void lease_session_leave(struct authority *authority, uint32_t slot)
{
    struct lease *all = authority->leases;
    uint32_t *first_orphan = &authority->cleanup.first_orphan;
    uint32_t session = lease_find_id(authority, &all[slot].session);
    uint32_t next = leave_ring(all, slot);

    if (session != SLOT_NONE)
        all[session].n_members--;
    if (*first_orphan == slot)
        *first_orphan = next;
    if (all[slot].n_members == 0)
        return;
    if (*first_orphan != SLOT_NONE)
        join_rings(all, next, *first_orphan);
    *first_orphan = next;
}

static bool is_of_library(const struct authority *authority, const struct lease *session)
{
    return lease_name_is_of_session(lease_resource(authority, session)) &&
           span_eq(lease_holder(authority, session), span_of_text(LEASE_LIBRARY_HOLDER));
}

void lease_session_note_loss(struct authority *authority, const struct hash *id)
{
    const uint32_t slot = lease_find_id(authority, id);

    if (authority->rules < RULES_LOST_SESSIONS || slot == SLOT_NONE ||
        authority->leases[slot].is_last_term || is_of_library(authority, &authority->leases[slot]))
        return;
    authority->leases[slot].is_last_term = true;
    lease_put(authority, slot);
}
