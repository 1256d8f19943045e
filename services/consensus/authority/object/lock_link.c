#include "services/consensus/authority/object/lock_link.h"

#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_rights.h"

static bool is_stand_in(const struct object *object)
{
    return object->role == LOCK_HOLDS && hash_is_zero(&object->lease_id);
}

void lock_link_tie(struct authority *authority, uint32_t lease, uint32_t key)
{
    authority->leases[lease].key = key;
    object_set_role(authority, key, LOCK_HOLDS, lease);
    lease_put(authority, lease);
}

void lock_link_hold(struct authority *authority, uint32_t lease, uint32_t key)
{
    authority->leases[lease].claim_ttl_ms = 0;
    lease_set_term(authority, lease, authority->time_ms, EVENT_TIME_MAX_MS);
    lock_link_tie(authority, lease, key);
}

uint32_t lock_link_untie(struct authority *authority, uint32_t lease)
{
    const uint32_t key = authority->leases[lease].key;

    if (key == KEY_NONE || key == KEY_DELETED)
        return KEY_NONE;
    object_set_role(authority, key, LOCK_NONE, 0);
    lease_session_note_loss(authority, &authority->objects.all[key - 1].lease_id);
    return key;
}

static void end_lease(struct authority *authority, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];
    const uint64_t end_ms = min_u64(lease->expires_at_ms, authority->time_ms);

    undo_note_row(authority, ROWS_LEASES, slot);
    lease->key = KEY_DELETED;
    lease->grace_ms = 0;
    lease_set_term(authority, slot, min_u64(lease->renewed_at_ms, end_ms), end_ms);
}

void lock_link_on_end(struct authority *authority, uint32_t slot)
{
    struct object *object = &authority->objects.all[slot];

    if (object->role == LOCK_WAITS) {
        lease_queue_leave(authority, object->lock);
    } else if (is_stand_in(object)) {
        authority->leases[object->lock].key = KEY_NONE;
        lease_put(authority, object->lock);
    } else {
        end_lease(authority, object->lock);
    }
    object->role = LOCK_NONE;
}

void lock_link_on_removal(const struct act *act, uint32_t slot)
{
    struct authority *authority = act->authority;
    const struct object *object = &authority->objects.all[slot];

    if (object->role == LOCK_NONE)
        return;
    const uint32_t session = lease_find_id(authority, &object->lease_id);
    if (session != SLOT_NONE && !lease_is_own(act, &authority->leases[session]))
        lease_session_note_loss(authority, &object->lease_id);
    lock_link_on_end(authority, slot);
}

bool lock_link_is_awaited(const struct authority *authority, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];

    return is_stand_in(object) &&
           lease_queue_has_keys(
               authority, lease_queue_find(authority, &authority->lease_table.keys[object->lock]));
}
