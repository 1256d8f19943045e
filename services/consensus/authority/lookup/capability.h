/*
 * capability - what an actor may do in a namespace, and what it delegated.
 *
 * Pure. Roots come with genesis. Every other capability is delegated from one above it and
 * allows a subset: rights, expiry, resource prefix. Ending a capability ends all below it.
 * Ended ones are kept while there is room, so that queries about them get a precise answer; the
 * oldest go first. Their ids can be used again as soon as no lease counts for them: otherwise
 * everybody who may grant could use up ids for good.
 */
#ifndef APM2_AUTHORITY_CAPABILITY_H
#define APM2_AUTHORITY_CAPABILITY_H

#include "common/pure/event/capability_terms.h"
#include "services/consensus/authority/state/state.h"

struct hash capability_key(const struct authority *authority, uint32_t space, struct span id);
uint32_t capability_find(const struct authority *authority, uint32_t space, struct span id);
/* Finds the capability that an event names. Any outcome but APPLIED says why it can be neither used
 * nor ended. */
enum outcome capability_look_up(const struct act *act, struct span id, uint32_t *ret_slot);

struct rights capability_rights(const struct authority *authority,
                                const struct capability *capability);
/* They borrow the prefix from the state. */
struct capability_terms capability_terms_of(const struct authority *authority, uint32_t slot);

/* Has it ended, itself or with one above it? */
enum capability_state capability_state_of(const struct authority *authority, uint32_t slot);

static inline bool capability_is_login(const struct capability *capability)
{
    return capability->login_size > 0;
}

/* Does the actor own this one or one above it, and is what it owns live? */
bool capability_owns_from(const struct authority *authority, uint32_t actor, uint32_t slot);

/* The present era of the root above this capability. */
static inline uint32_t root_era(const struct authority *authority, uint32_t slot)
{
    return authority->capabilities[authority->capabilities[slot].root].era;
}

static inline bool root_has_ended(const struct authority *authority, const struct lease *lease)
{
    return lease->era != root_era(authority, lease->payer);
}

static inline bool capability_allows_type(const struct capability *capability, enum event_type type)
{
    return event_set_has(&capability->types, type);
}

/* Does one live capability of the actor cover type and resource (size 0: none)? */
struct capability_need {
    uint32_t actor;
    uint32_t space;
    enum event_type type;
    struct span resource;
    uint64_t time_ms;
    struct span right;                  /* of a step, in place of `type`; empty: none */
    const struct rights_filter *filter; /* of that right, to search faster; may be nullptr */
};
/* Neither it nor one above it was revoked, and its time is not over. */
bool capability_is_live(const struct authority *authority, uint32_t slot, uint64_t time_ms);
/* All checks of capability_covers but the costly one, which compares the text of a step's right. */
bool capability_may_cover(const struct authority *authority, uint32_t slot,
                          const struct capability_need *need);
bool capability_covers(const struct authority *authority, uint32_t slot,
                       const struct capability_need *need);
bool capability_allows(const struct authority *authority, const struct capability_need *need);
/* Does this one cover the need, and has it room for another lease? */
bool capability_has_room_for(const struct authority *authority, uint32_t slot,
                             const struct capability_need *need);

#endif
