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

#include "services/consensus/authority/state.h"

/* Handlers return the outcome and change nothing unless it is APPLIED. */
enum outcome capability_grant(const struct act *act);
enum outcome capability_delegate(const struct act *act);
enum outcome capability_enrol(const struct act *act);
enum outcome capability_revoke(const struct act *act);

/* A genesis root. False: no room, or the id is taken. */
bool capability_root(struct authority *authority, const struct authority_grant *grant);

/* Ends what has run out by now, and marks what ended with one above it: at most `max` together.
 * Returns how many. */
uint32_t capability_sweep(struct authority *authority, uint64_t now_ms, uint32_t max);

/* Does the actor own this one or one above it, and is what it owns live? */
bool capability_owns_from(const struct authority *authority, uint32_t actor, uint32_t slot);

/* What the actor may take from `from` goes to `to`: everything that is its own; of another's, what
 * stands below a capability of the actor. Returns a bit for each namespace in which a live one
 * moves. Without `to` (SLOT_NONE) it changes nothing. */
struct handover {
    uint32_t actor, from, to;
};
uint64_t capability_hand_over(struct authority *authority, const struct handover *handover);

uint32_t capability_find(const struct authority *authority, uint32_t space, struct span id);

/* Does one live capability of the actor cover type and resource (size 0: none)? */
struct capability_need {
    uint32_t actor;
    uint32_t space;
    enum event_type type;
    struct span resource;
    uint64_t time_ms;
    struct span right;                  /* of a step, in place of `type`; empty: none */
    const struct rights_filter *filter; /* of that right, to search faster; may be NULL */
};
/* Neither it nor one above it was revoked, and its time is not over. */
bool capability_is_live(const struct authority *authority, uint32_t slot, uint64_t time_ms);
bool capability_covers(const struct authority *authority, uint32_t slot,
                       const struct capability_need *need);
bool capability_allows(const struct authority *authority, const struct capability_need *need);
bool capability_find_scope(const struct authority *authority, const struct capability_need *need,
                           uint32_t *ret_bytes);
/* Does this one cover the need, and has it room for another lease? */
bool capability_has_room_for(const struct authority *authority, uint32_t slot,
                             const struct capability_need *need);

/* Of the actor's capabilities that cover the need, the one that pays (payer.h). If none has room
 * for another lease, the one that would. SLOT_NONE: there is none. */
struct capability_payers {
    uint32_t with_room;
    uint32_t full;
};
struct capability_payers capability_find_payers(const struct authority *authority,
                                                const struct capability_need *need);

#endif
