#include "services/consensus/authority/history/indirect_end.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/history/heir_changes.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/history/undo_store.h"

/* The smallest range that includes both. */
static struct height_range joined(struct height_range a, struct height_range b)
{
    if (a.to == 0 || b.to == 0)
        return a.to == 0 ? b : a;
    return (struct height_range){min_u64(a.from, b.from), a.to > b.to ? a.to : b.to};
}

/* ---- capabilities ---- */

/* A root keeps the height of one release. If leases of the previous release may be left, the
 * heights at which they were held are forgotten. */
void indirect_end_note_era(struct authority *authority, struct capability *root)
{
    if (authority->cleanup.n_left > 0)
        undo_store_forget_up_to(&authority->undo->store, root->heights.released);
    root->heights.released = authority->undo->height;
}

static uint64_t era_end_height(const struct authority *authority, const struct lease *lease)
{
    const struct capability *all = authority->capabilities, *root = &all[all[lease->payer].root];

    if (!root_has_ended(authority, lease))
        return NOT_ENDED;
    return lease->era + 1 == root->era ? root->heights.released : 0;
}

static struct indirect_end own_end(const struct authority *authority, const struct lease *lease)
{
    const uint32_t released = share_find_released(authority, lease->payer);
    struct indirect_end end = {.height = era_end_height(authority, lease)};

    if (released == SLOT_NONE)
        return end;
    const uint64_t released_height = authority->capabilities[released].heights.released;
    const struct heir_answer answer = heir_changes_ask(authority, lease);
    const uint64_t known_height = min_u64(answer.since_height, end.height);
    if (known_height > released_height)
        end.unknown = (struct height_range){released_height, known_height};
    if (!answer.has_heir)
        end.height = min_u64(end.height, released_height);
    return end;
}

static struct former_term own_term(const struct authority *authority, const struct lease *lease)
{
    const struct lease_hand_over hand_over = lease_own_hand_over(authority, lease);

    return (struct former_term){own_end(authority, lease), lease->expires_at_ms, hand_over.free_ms,
                                hand_over.over_ms, lease_own_ttl_ms(lease)};
}

/* ---- sessions ---- */

static uint32_t find_past(const struct authority *authority, const struct hash *id)
{
    const struct table *table = &authority->past_session_table;

    return table->n > 0 ? table_find(table, id) : SLOT_NONE;
}

static struct former_term session_term(const struct authority *authority, const struct hash *id)
{
    const uint32_t slot = lease_find_id(authority, id), past = find_past(authority, id);
    const struct former_term noted =
        past != SLOT_NONE ? authority->past_sessions[past].term : (struct former_term){0};

    if (slot == SLOT_NONE)
        return noted;
    struct former_term term = own_term(authority, &authority->leases[slot]);
    term.end.unknown = joined(term.end.unknown, noted.end.unknown);
    return term;
}

/* Each entry stands for a session or an orphan in the table of leases, so there is always room. */
static void keep_past(struct authority *authority, const struct hash *id, struct past_session past)
{
    uint32_t slot = find_past(authority, id);

    if (slot == SLOT_NONE)
        slot = table_add(&authority->past_session_table, id);
    MUST(slot != SLOT_NONE);
    authority->past_sessions[slot] = past;
}

void indirect_end_note_inheritance(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    if (lease->n_members == 0)
        return;
    const struct former_term term = session_term(authority, &lease->id);
    if (term.end.unknown.to != 0)
        keep_past(authority, &lease->id, (struct past_session){term, 0});
}

static void note_member_removal(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    const uint32_t past = find_past(authority, &lease->session);
    /* Making room for a new lease can remove its session, which then has never counted it. */
    const bool was_counted = lease->next != slot || authority->cleanup.first_orphan == slot;

    if (past == SLOT_NONE || !was_counted || authority->past_sessions[past].n_orphans == 0)
        return;
    if (--authority->past_sessions[past].n_orphans == 0)
        table_remove(&authority->past_session_table, past);
}

void indirect_end_note_removal(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    if (!hash_is_zero(&lease->session)) {
        note_member_removal(authority, slot);
    } else if (lease->n_members > 0) {
        struct former_term term = session_term(authority, &lease->id);
        term.end.height = min_u64(term.end.height, authority->undo->height);
        keep_past(authority, &lease->id, (struct past_session){term, lease->n_members});
    } else {
        const uint32_t past = find_past(authority, &lease->id);
        if (past != SLOT_NONE)
            table_remove(&authority->past_session_table, past);
    }
}

struct indirect_end indirect_end_of_lease(const struct authority *authority, uint32_t slot,
                                          struct lease_view *view)
{
    const struct lease *lease = &authority->leases[slot];

    if (hash_is_zero(&lease->session) && !root_has_ended(authority, lease) &&
        share_find_released(authority, lease->payer) == SLOT_NONE)
        return (struct indirect_end){.height = NOT_ENDED};
    const struct former_term own = own_term(authority, lease);
    const struct former_term session =
        hash_is_zero(&lease->session) ? own : session_term(authority, &lease->session);

    view->expires_at_ms = min_u64(own.expires_at_ms, session.expires_at_ms);
    view->free_at_ms = min_u64(own.free_at_ms, session.free_at_ms);
    view->over_at_ms = min_u64(own.over_at_ms, session.over_at_ms);
    view->ttl_ms = session.ttl_ms;
    return (struct indirect_end){min_u64(own.end.height, session.end.height),
                                 joined(own.end.unknown, session.end.unknown)};
}
