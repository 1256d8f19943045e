/*
 * promise - the room that quotas reserve in joint namespaces.
 *
 * Pure; private to the authority. From RULES_PROMISED_QUOTAS on, each quota of a joint root's live
 * child is a promise (quota_promise.h). The unused part of all promises is reserved: it is not free
 * for any root. A child that is within its promise is not limited by its root's share, and what it
 * uses does not count against its root's part.
 *
 * The roots' parts take half of each table, so promises are kept only while they fit into the other
 * half together. Otherwise the quotas of that table are only limits. Only T0 can raise a promise.
 *
 * Released leases and revoked capabilities leave their tables a little later than their quotas.
 * Until then they count against the promise, or a member could fill the reserved room with them.
 */
#ifndef APM2_AUTHORITY_PROMISE_H
#define APM2_AUTHORITY_PROMISE_H

#include "services/consensus/authority/state/state.h"
#include "services/consensus/authority/state/validator_set.h"

static inline bool promise_is_given(const struct capability *capability, enum share_table table)
{
    return (capability->promise.tables >> table & 1) != 0;
}

static inline bool promise_is_kept(const struct authority *authority, uint32_t slot,
                                   enum share_table table)
{
    return promise_is_given(&authority->capabilities[slot], table) &&
           authority->promises[table].are_kept;
}

static inline uint32_t promise_reserved(const struct authority *authority, enum share_table table)
{
    return authority->promises[table].are_kept ? (uint32_t)authority->promises[table].n_unused : 0;
}

/* The height of the block that is being executed, or of the next one. */
static inline uint64_t promise_height(const struct authority *authority)
{
    return authority->validators->height + 1;
}

/* May this live capability take one more entry from the room that is reserved for its branch? For
 * objects and cells, the branch's own quota decides how many. */
static inline bool promise_covers(const struct authority *authority, uint32_t slot,
                                  enum share_table table)
{
    if (!authority->promises[table].are_kept)
        return false;
    const struct capability *branch =
        &authority->capabilities[authority->capabilities[slot].branch];
    const struct promise_counts *counts = &branch->promise;

    if (!promise_is_given(branch, table))
        return false;
    if (table == SHARE_OF_LEASES || table == SHARE_OF_WAITERS)
        return (table == SHARE_OF_LEASES ? counts->n_leases : branch->n_waiters) <
               branch->leases_max;
    const bool is_recent = counts->retired_height == promise_height(authority);
    return table != SHARE_OF_PLACES ||
           counts->n_below + (is_recent ? counts->n_retired : 0) < branch->actors_max;
}

/* The counts of the root's child at or above the capability, which may have ended. nullptr: that
 * child has left the table, and another capability may have its slot. */
static inline struct promise_counts *promise_counts_of(const struct authority *authority,
                                                       uint32_t slot)
{
    struct capability *branch = &authority->capabilities[authority->capabilities[slot].branch];

    return branch->number <= authority->capabilities[slot].number ? &branch->promise : nullptr;
}

#endif
