#include "services/consensus/authority/capability/lease_share.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/history/undo_log.h"

void share_take(struct authority *authority, uint32_t payer)
{
    authority->capabilities[authority->capabilities[payer].branch].promise.n_leases++;
    for (uint32_t at = payer; at != SLOT_NONE; at = share_above(authority, at))
        share_set_leases(authority, at, authority->capabilities[at].n_leases + 1);
}

/* Leases, and capabilities that were kept for them. */
static void give_back(struct authority *authority, uint32_t from, uint32_t n, uint32_t n_kept)
{
    for (uint32_t at = from; at != SLOT_NONE;) {
        struct capability *capability = &authority->capabilities[at];
        uint32_t above = share_above(authority, at);

        MUST(capability->n_leases >= n && capability->n_kept >= n_kept);
        if (capability->state != CAPABILITY_LIVE && capability->n_leases == n)
            undo_note_row(authority, ROWS_CAPABILITIES, at); /* it loses its parent */
        share_set_leases(authority, at, capability->n_leases - n);
        share_set_places(authority, at, capability->n_below, capability->n_kept - n_kept);
        if (capability->n_leases == 0 && capability->is_kept) {
            capability->is_kept = false;
            n_kept++;
        }
        if (capability->state != CAPABILITY_LIVE)
            capability_retire(authority, at);
        at = above;
    }
}

void share_give_back(struct authority *authority, uint32_t payer)
{
    struct promise_counts *counts = promise_counts_of(authority, payer);

    if (counts != nullptr)
        counts->n_leases--;
    give_back(authority, payer, 1, 0);
}

void share_release(struct authority *authority, uint32_t slot, const struct key *releaser)
{
    struct capability *capability = &authority->capabilities[slot];

    MUST(capability->state != CAPABILITY_LIVE);
    if (capability->n_leases == 0 || capability->are_leases_over)
        return;
    uint32_t above = share_above(authority, slot);
    undo_note_row(authority, ROWS_CAPABILITIES, slot); /* it loses its parent */
    capability->are_leases_over = true;
    capability->heights.released = authority->undo->height;
    capability->releaser = *releaser;
    capability->n_made_at_release = authority->n_capabilities_made;
    capability_put(authority, slot);
    give_back(authority, above, capability->n_leases, capability->n_kept + capability->is_kept);
    capability->is_kept = false;
    /* One round over all slots, from wherever an earlier search has come to. */
    authority->cleanup.n_left = authority->lease_table.capacity;
}
