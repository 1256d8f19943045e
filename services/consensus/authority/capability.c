#include "services/consensus/authority/capability.h"

#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability_tree.h"
#include "services/consensus/authority/login.h"
#include "services/consensus/authority/payer.h"
#include "services/consensus/authority/share.h"
#include "services/consensus/authority/seat.h"
#include "services/consensus/authority/member.h"

uint32_t capability_find(const struct authority *authority, uint32_t space, struct span id)
{
    struct hash key = capability_key(authority, space, id);
    return table_find(&authority->capability_table, &key);
}

/* Does every resource with the prefix `part` also have the prefix `whole`? */
static bool starts_with(struct span part, struct span whole)
{
    return part.size >= whole.size && span_eq(span_of(part.data, whole.size), whole);
}

static bool allows_type(const struct capability *capability, enum event_type type)
{
    return (capability->types >> type & 1) != 0;
}

/* The number of expiries in a block is bounded, so an expired capability may still be here. */
static bool has_lapsed(const struct capability *capability, uint64_t time_ms)
{
    return capability->expires_at_ms != 0 && capability->expires_at_ms <= time_ms;
}

bool capability_is_live(const struct authority *authority, uint32_t slot, uint64_t time_ms)
{
    return !has_lapsed(&authority->capabilities[slot], time_ms) &&
           !authority->capabilities[slot].has_ended;
}

static bool may_cover(const struct authority *authority, uint32_t slot,
                      const struct capability_need *need)
{
    const struct capability *capability = &authority->capabilities[slot];

    if (!capability_is_live(authority, slot, need->time_ms) ||
        (need->right.size == 0 && !allows_type(capability, need->type)))
        return false;
    if (need->resource.size > 0 &&
        !starts_with(need->resource, capability_prefix(authority, capability)))
        return false;
    return need->filter == NULL ||
           rights_filter_passes(need->filter, &authority->right_hashes[slot]);
}

bool capability_covers(const struct authority *authority, uint32_t slot,
                       const struct capability_need *need)
{
    const struct capability *capability = &authority->capabilities[slot];

    return may_cover(authority, slot, need) &&
           (need->right.size == 0 || capability->types == UINT64_MAX || /* both halves are stars */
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

static bool may_pay(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_has_room_for(authority, slot, need);
}

static bool might_pay(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_covers(authority, slot, need);
}

struct capability_payers capability_find_payers(const struct authority *authority,
                                                const struct capability_need *need)
{
    uint32_t first = actor_first(authority, need->actor, need->space);
    struct capability_payers found = {payer_choose(authority, first, may_pay, need), SLOT_NONE};

    if (found.with_room == SLOT_NONE)
        found.full = payer_choose(authority, first, might_pay, need);
    return found;
}

bool capability_find_scope(const struct authority *authority, const struct capability_need *need,
                           uint32_t *ret_bytes)
{
    const struct capability *all = authority->capabilities;
    struct capability_payers payers = capability_find_payers(authority, need);
    uint32_t payer = payers.with_room != SLOT_NONE ? payers.with_room : payers.full;
    uint32_t at = actor_first(authority, need->actor, need->space);
    if (payer == SLOT_NONE)
        return false;

    *ret_bytes = 0;
    for (; at != SLOT_NONE; at = all[at].next_of_subject) {
        if (all[at].prefix_size > *ret_bytes && capability_covers(authority, at, need) &&
            !payer_is_cut_above(all, payer, at))
            *ret_bytes = all[at].prefix_size;
    }
    return true;
}

/* A time, a time to live, or the earlier of both; 0: neither. */
static uint64_t end_of(const struct act *act, const struct payload_CapabilityGranted *asked)
{
    uint64_t end_ms = act->time_ms + asked->ttl_ms;

    if (asked->ttl_ms == 0 || (asked->expires_at_ms != 0 && asked->expires_at_ms < end_ms))
        return asked->expires_at_ms;
    return end_ms;
}

/* What a grant and a delegation have in common: the requested part. */
static bool plan_of(const struct act *act, const struct payload_CapabilityGranted *asked,
                    struct capability_plan *ret_plan)
{
    struct capability_plan plan = {
        .id = asked->capability_id,
        .space = act->space,
        .subject = asked->subject,
        .granter = act->authority->actors[act->actor].key,
        .expires_at_ms = end_of(act, asked),
        .prefix = asked->resource_prefix,
        .leases_max = (uint32_t)asked->leases_max,
        .actors_max = (uint32_t)asked->actors_max,
        .parent = SLOT_NONE,
    };

    if (!rights_parse(&asked->rights, &plan.rights))
        return false;
    *ret_plan = plan;
    return true;
}

/* A plan without an end inherits one. */
static bool ends_in_time(const struct capability_plan *plan, const struct capability *above)
{
    return above->expires_at_ms == 0 || plan->expires_at_ms <= above->expires_at_ms;
}

/* What the request leaves out comes from the capability above. */
static struct capability_plan inherit(const struct authority *authority,
                                      const struct capability_plan *plan,
                                      const struct capability *above)
{
    struct capability_plan whole = *plan;

    /* A voucher need not know when its own capability ends. */
    if (whole.expires_at_ms == 0 || (plan->identity.size > 0 && !ends_in_time(plan, above)))
        whole.expires_at_ms = above->expires_at_ms;
    if (whole.prefix.size == 0)
        whole.prefix = capability_prefix(authority, above);
    return whole;
}

static bool is_subset(const struct authority *authority, const struct capability_plan *plan,
                      const struct capability *above)
{
    const struct rights rights = capability_rights(authority, above);

    return ends_in_time(plan, above) && rights_cover(&rights, &plan->rights) &&
           starts_with(plan->prefix, capability_prefix(authority, above));
}

static bool is_new(const struct authority *authority, const struct key *key)
{
    return actor_find(authority, key) == SLOT_NONE;
}

static bool actor_is_gone(const struct authority *authority, const struct key *key)
{
    uint32_t slot = actor_find(authority, key);
    return slot != SLOT_NONE && actor_is_rotated(authority, slot);
}

/* Creates the planned capability below the live capability `from`. */
static enum outcome cut(const struct act *act, uint32_t from, const struct capability_plan *asked)
{
    struct authority *authority = act->authority;
    const struct capability *above = &authority->capabilities[from];
    struct capability_plan plan = inherit(authority, asked, above);
    UNCLEARED uint8_t login_name[LOGIN_NAME_BYTES];

    plan.parent = from;
    plan.login_name = login_make_name(authority, &plan, login_name);
    if (!is_subset(authority, &plan, above))
        return OUTCOME_CAPABILITY_NOT_SUBSET;
    if (above->depth == DELEGATION_DEPTH_MAX)
        return OUTCOME_CAPABILITY_TOO_DEEP;
    if (plan.expires_at_ms != 0 && plan.expires_at_ms <= act->time_ms)
        return OUTCOME_CAPABILITY_EXPIRED;
    enum outcome outcome = login_judge_grant(act, &plan);
    if (outcome == OUTCOME_APPLIED)
        outcome = member_judge_grant(act, &plan);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!capability_id_is_free(authority, act->space, plan.id))
        return OUTCOME_CAPABILITY_EXISTS;
    if (actor_is_gone(authority, &plan.subject))
        return OUTCOME_KEY_ROTATED_AWAY;
    if (share_find_full_of_actors(authority, from, is_new(authority, &plan.subject)) != SLOT_NONE)
        return OUTCOME_ACTOR_SHARE_FULL;
    if (!capability_make(authority, &plan))
        return OUTCOME_STATE_FULL;
    seats_note_grant(act, plan.id);
    return OUTCOME_APPLIED;
}

struct source_need {
    const struct capability_plan *asked;
    struct capability_need need;
    bool needs_actor;
};

static bool may_grant(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct source_need *source = context;
    const struct capability *capability = &authority->capabilities[slot];

    if (!ends_in_time(source->asked, capability) || !may_cover(authority, slot, &source->need))
        return false;
    const struct rights rights = capability_rights(authority, capability);
    return rights_cover(&rights, &source->asked->rights);
}

static bool has_room_to_grant(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct source_need *source = context;

    return !authority->capabilities[slot].has_ended &&
           !share_is_still_full_of_actors(authority, slot, source->needs_actor) &&
           ends_in_time(source->asked, &authority->capabilities[slot]) &&
           may_cover(authority, slot, &source->need) &&
           share_find_full_of_actors(authority, slot, source->needs_actor) == SLOT_NONE &&
           may_grant(authority, slot, source);
}

/* A capability of the granter that may grant this and has room, else one without. */
static uint32_t find_source(const struct act *act, const struct capability_plan *asked)
{
    const struct authority *authority = act->authority;
    UNCLEARED struct rights_filter filter;
    const struct source_need source = {asked,
                                       {.type = EVENT_CapabilityGranted,
                                        .resource = asked->prefix,
                                        .time_ms = act->time_ms,
                                        .filter = &filter},
                                       is_new(authority, &asked->subject)};
    uint32_t first = actor_first(authority, act->actor, act->space);

    rights_filter_init(&filter, &authority->seed, rights_text(&asked->rights));
    uint32_t slot = payer_choose(authority, first, has_room_to_grant, &source);
    return slot != SLOT_NONE ? slot : payer_choose(authority, first, may_grant, &source);
}

/* Whether the named capability can be used or ended at all. */
static enum outcome look_up(const struct act *act, struct span id, uint32_t *ret_slot)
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

/* Without a `parent`, one of the signer's capabilities is chosen. `enrolment` may be NULL. */
static enum outcome grant(const struct act *act, const struct payload_CapabilityGranted *asked,
                          struct span parent, const struct payload_KeyEnrolled *enrolment)
{
    struct capability_plan plan;
    uint32_t from;

    if (!plan_of(act, asked, &plan))
        return OUTCOME_BAD_PAYLOAD;
    if (enrolment != NULL) {
        plan.consents_to = joint_name_of(enrolment->member);
        plan.identity = enrolment->login;
    }
    if (parent.size == 0) {
        from = find_source(act, &plan);
        return from == SLOT_NONE ? OUTCOME_CAPABILITY_NOT_SUBSET : cut(act, from, &plan);
    }
    enum outcome outcome = look_up(act, parent, &from);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    const struct capability *above = &act->authority->capabilities[from];
    if (above->subject != act->actor)
        return OUTCOME_CAPABILITY_NOT_OWNER;
    if (!allows_type(above, EVENT_CapabilityDelegated))
        return OUTCOME_NO_RIGHT;
    return cut(act, from, &plan);
}

/* The fields of a CapabilityGranted, copied from a payload that has more. */
#define COPY_FIELD(asked, kind, field, min, max, need) .field = (asked)->field,
#define TERMS_OF(asked)                                                                            \
    (&(struct payload_CapabilityGranted){EVENT_FIELDS_CapabilityGranted(COPY_FIELD, asked)})

enum outcome capability_grant(const struct act *act)
{
    return grant(act, &act->payload->CapabilityGranted, span_of(NULL, 0), NULL);
}

enum outcome capability_delegate(const struct act *act)
{
    const struct payload_CapabilityDelegated *asked = &act->payload->CapabilityDelegated;

    return grant(act, TERMS_OF(asked), asked->from, NULL);
}

/* The subject's signature was checked with the bundle's (bundle_check_proofs). */
enum outcome capability_enrol(const struct act *act)
{
    const struct payload_KeyEnrolled *asked = &act->payload->KeyEnrolled;

    if (asked->login.size > 0 && !login_is_well_formed(asked))
        return OUTCOME_BAD_PAYLOAD;
    return grant(act, TERMS_OF(asked), asked->from, asked);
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

/* An ended capability still lets its owner renew its leases until it is marked. In a joint
 * namespace nobody but that owner may move it, because any member can impose a rotation. */
static bool moves_along(const struct authority *authority, const struct handover *handover,
                        const struct capability *capability)
{
    if (capability_is_login(capability))
        return false;
    if (handover->actor == handover->from)
        return true;
    return capability->has_ended
               ? !member_space_is_joint(authority, capability->space)
               : capability_owns_from(authority, handover->actor, capability->parent);
}

uint64_t capability_hand_over(struct authority *authority, const struct handover *handover)
{
    uint64_t spaces = 0;

    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        uint32_t next, slot = actor_first(authority, handover->from, space);
        for (; slot != SLOT_NONE; slot = next) {
            const struct capability *capability = &authority->capabilities[slot];
            next = capability->next_of_subject;
            if (!moves_along(authority, handover, capability))
                continue;
            if (!capability->has_ended)
                spaces |= UINT64_C(1) << space;
            if (handover->to != SLOT_NONE)
                capability_give(authority, slot, handover->to);
        }
    }
    return spaces;
}

/* An ended capability whose leases go on, so that they can still be released. Without them the
 * outcome stays. */
static enum outcome look_up_ended(const struct act *act, struct span id, enum outcome outcome,
                                  uint32_t *ret_slot)
{
    uint32_t slot = capability_find(act->authority, act->space, id);
    if (slot == SLOT_NONE)
        return outcome;

    const struct capability *capability = &act->authority->capabilities[slot];
    if (capability->n_leases == 0 || capability->are_leases_over)
        return outcome;
    *ret_slot = slot;
    return OUTCOME_APPLIED;
}

enum outcome capability_revoke(const struct act *act)
{
    const struct payload_CapabilityRevoked *asked = &act->payload->CapabilityRevoked;
    bool releases = asked->release_leases != 0;
    uint32_t slot;
    enum outcome outcome = look_up(act, asked->capability_id, &slot);
    if (outcome != OUTCOME_APPLIED && releases)
        outcome = look_up_ended(act, asked->capability_id, outcome, &slot);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!capability_owns_from(act->authority, act->actor, slot) && !member_may_revoke(act, slot))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    /* A root comes with genesis. If it could be revoked, one mistake of its owner would leave a
     * namespace in which nobody can ever act again. */
    if (act->authority->capabilities[slot].parent == SLOT_NONE)
        return OUTCOME_NO_RIGHT;
    if (act->authority->capabilities[slot].state == CAPABILITY_LIVE)
        capability_end(act->authority, slot, CAPABILITY_ENDED_REVOKED);
    if (releases)
        share_release(act->authority, slot, &act->authority->actors[act->actor].key);
    return OUTCOME_APPLIED;
}

bool capability_root(struct authority *authority, const struct authority_grant *grant)
{
    const struct capability_plan plan = {
        .id = grant->id,
        .space = authority_space(authority, grant->space),
        .subject = grant->actor,
        .granter = grant->actor,
        .rights = grant->rights,
        .parent = SLOT_NONE,
    };

    return capability_find(authority, plan.space, plan.id) == SLOT_NONE &&
           capability_make(authority, &plan);
}

uint32_t capability_sweep(struct authority *authority, uint64_t now_ms, uint32_t max)
{
    uint32_t n = capability_mark_ended(authority, max);
    uint32_t slot;

    for (; n < max && expiry_due(&authority->capability_expiry, now_ms, &slot); n++)
        capability_end(authority, slot, CAPABILITY_ENDED_EXPIRED);
    return n;
}
