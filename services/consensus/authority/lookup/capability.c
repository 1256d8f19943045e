#include "services/consensus/authority/lookup/capability.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/share.h"

#define CAPABILITY_TAG "apm2/capability/1"

struct hash capability_key(const struct authority *authority, uint32_t space, struct span id)
{
    return entry_key(CAPABILITY_TAG, name_span(&authority->spaces[space]), id);
}

struct rights capability_rights(const struct authority *authority,
                                const struct capability *capability)
{
    struct rights rights = {.types = capability->types, .size = capability->rights_size};

    memcpy(rights.text, capability_rights_text(authority, capability).data, rights.size);
    return rights;
}

struct capability_terms capability_terms_of(const struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];

    return (struct capability_terms){capability_rights(authority, capability),
                                     capability_prefix(authority, capability),
                                     capability->expires_at_ms,
                                     capability->leases_max,
                                     capability->actors_max,
                                     capability->lease_ttl_max_ms};
}

uint32_t capability_find(const struct authority *authority, uint32_t space, struct span id)
{
    struct hash key = capability_key(authority, space, id);
    return table_find(&authority->capability_table, &key);
}

/* The number of expiries in a block is bounded, so an expired capability may still be here. */
static bool has_lapsed(const struct capability *capability, uint64_t time_ms)
{
    return capability->expires_at_ms != 0 && capability->expires_at_ms <= time_ms;
}

/* Has it ended itself? It need not be marked yet. */
static enum capability_state capability_own_state(const struct authority *authority,
                                                  const struct capability *capability)
{
    const struct capability *all = authority->capabilities;

    if (capability->state != CAPABILITY_LIVE || capability->depth == 0)
        return capability->state;
    uint32_t revoked = all[capability->parent].first_revoked;
    return revoked != SLOT_NONE && capability->number <= all[revoked].number
               ? CAPABILITY_ENDED_REVOKED
               : CAPABILITY_LIVE;
}

enum capability_state capability_state_of(const struct authority *authority, uint32_t slot)
{
    /* An ended one says so itself: its parent may be overwritten already. */
    for (; slot != SLOT_NONE; slot = authority->capabilities[slot].parent) {
        enum capability_state state =
            capability_own_state(authority, &authority->capabilities[slot]);
        if (state != CAPABILITY_LIVE)
            return state;
    }
    return CAPABILITY_LIVE;
}

bool capability_is_live(const struct authority *authority, uint32_t slot, uint64_t time_ms)
{
    return !has_lapsed(&authority->capabilities[slot], time_ms) &&
           !authority->capabilities[slot].has_ended;
}

bool capability_may_cover(const struct authority *authority, uint32_t slot,
                          const struct capability_need *need)
{
    const struct capability *capability = &authority->capabilities[slot];

    if (!capability_is_live(authority, slot, need->time_ms) ||
        (need->right.size == 0 && !capability_allows_type(capability, need->type)))
        return false;
    if (need->resource.size > 0 &&
        !span_begins_with(need->resource, capability_prefix(authority, capability)))
        return false;
    return need->filter == nullptr ||
           rights_filter_passes(need->filter, &authority->right_hashes[slot]);
}

bool capability_covers(const struct authority *authority, uint32_t slot,
                       const struct capability_need *need)
{
    const struct capability *capability = &authority->capabilities[slot];

    return capability_may_cover(authority, slot, need) &&
           (need->right.size == 0 ||
            capability_allows_type(capability, EVENT_NONE) || /* only with two stars */
            rights_text_covers(capability_rights_text(authority, capability), need->right));
}

bool capability_allows(const struct authority *authority, const struct capability_need *need)
{
    uint32_t slot = actor_first(authority, need->actor, need->space);

    while (slot != SLOT_NONE) {
        if (capability_covers(authority, slot, need))
            return true;
        slot = authority->capabilities[slot].next_of_subject;
    }
    return false;
}

bool capability_has_room_for(const struct authority *authority, uint32_t slot,
                             const struct capability_need *need)
{
    return !authority->capabilities[slot].has_ended && !share_is_still_full(authority, slot) &&
           capability_covers(authority, slot, need) &&
           share_find_full(authority, slot) == SLOT_NONE;
}

enum outcome capability_look_up(const struct act *act, struct span id, uint32_t *ret_slot)
{
    uint32_t slot = capability_find(act->authority, act->space, id);
    if (slot == SLOT_NONE)
        return OUTCOME_CAPABILITY_NOT_FOUND;

    const struct capability *capability = &act->authority->capabilities[slot];
    enum capability_state state = capability_state_of(act->authority, slot);
    if (state == CAPABILITY_ENDED_REVOKED)
        return OUTCOME_CAPABILITY_REVOKED;
    if (state == CAPABILITY_ENDED_EXPIRED || has_lapsed(capability, act->time_ms))
        return OUTCOME_CAPABILITY_EXPIRED;
    *ret_slot = slot;
    return OUTCOME_APPLIED;
}

bool capability_owns_from(const struct authority *authority, uint32_t actor, uint32_t slot)
{
    bool is_owned = false;

    for (; slot != SLOT_NONE; slot = share_above(authority, slot)) {
        const struct capability *capability = &authority->capabilities[slot];
        if (capability_own_state(authority, capability) != CAPABILITY_LIVE)
            is_owned = false; /* what is below it has ended too */
        else if (capability->subject == actor)
            is_owned = true;
    }
    return is_owned;
}
