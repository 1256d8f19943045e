#include "services/consensus/authority/apply/capability_grant.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/apply/login_grant.h"
#include "services/consensus/authority/apply/member_grant.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/lookup/share.h"

/* What a grant and a delegation have in common: the requested part. */
static bool plan_of(const struct act *act, const struct payload_CapabilityGranted *asked,
                    struct capability_plan *ret_plan)
{
    struct capability_plan plan = {
        .id = asked->capability_id,
        .space = act->space,
        .subject = *member_named_key(act, &asked->subject),
        .granter = act->authority->actors[act->actor].key,
        .expires_at_ms = capability_terms_end_ms(asked->expires_at_ms, asked->ttl_ms, act->time_ms),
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

static struct rights needed_rights(const struct authority *authority,
                                   const struct capability_plan *plan)
{
    return authority->rules >= RULES_PREFIX_READS ? rights_without_reading(&plan->rights)
                                                  : plan->rights;
}

static bool is_subset(const struct authority *authority, const struct capability_plan *plan,
                      const struct capability *above)
{
    const struct rights rights = capability_rights(authority, above);
    const struct rights needed = needed_rights(authority, plan);

    return ends_in_time(plan, above) && rights_cover(&rights, &needed) &&
           span_begins_with(plan->prefix, capability_prefix(authority, above));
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
    struct rights rights; /* that the source needs */
};

static bool may_grant(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct source_need *source = context;
    const struct capability *capability = &authority->capabilities[slot];

    if (!ends_in_time(source->asked, capability) ||
        !capability_may_cover(authority, slot, &source->need))
        return false;
    const struct rights rights = capability_rights(authority, capability);
    return rights_cover(&rights, &source->rights);
}

static bool has_room_to_grant(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct source_need *source = context;

    return !authority->capabilities[slot].has_ended &&
           !share_is_still_full_of_actors(authority, slot, source->needs_actor) &&
           ends_in_time(source->asked, &authority->capabilities[slot]) &&
           capability_may_cover(authority, slot, &source->need) &&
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
                                       is_new(authority, &asked->subject),
                                       needed_rights(authority, asked)};
    uint32_t first = actor_first(authority, act->actor, act->space);

    rights_filter_init(&filter, &authority->seed, rights_text(&source.rights));
    uint32_t slot = payer_choose(authority, first, has_room_to_grant, &source);
    return slot != SLOT_NONE ? slot : payer_choose(authority, first, may_grant, &source);
}

/* Without a `parent`, one of the signer's capabilities is chosen. `enrolment` may be nullptr. */
static enum outcome grant(const struct act *act, const struct payload_CapabilityGranted *asked,
                          struct span parent, const struct payload_KeyEnrolled *enrolment)
{
    struct capability_plan plan;
    uint32_t from;

    if (!plan_of(act, asked, &plan))
        return OUTCOME_BAD_PAYLOAD;
    if (enrolment != nullptr) {
        plan.consents_to = joint_name_of(enrolment->member);
        plan.identity = enrolment->login;
    }
    if (parent.size == 0) {
        from = find_source(act, &plan);
        return from == SLOT_NONE ? OUTCOME_CAPABILITY_NOT_SUBSET : cut(act, from, &plan);
    }
    enum outcome outcome = capability_look_up(act, parent, &from);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    const struct capability *above = &act->authority->capabilities[from];
    if (above->subject != act->actor)
        return OUTCOME_CAPABILITY_NOT_OWNER;
    if (!capability_allows_type(above, EVENT_CapabilityDelegated))
        return OUTCOME_NO_RIGHT;
    return cut(act, from, &plan);
}

/* The fields of a CapabilityGranted, copied from a payload that has more. */
#define COPY_FIELD(asked, kind, field, min, max, need) .field = (asked)->field,
#define TERMS_OF(asked)                                                                            \
    (&(struct payload_CapabilityGranted){EVENT_FIELDS_CapabilityGranted(COPY_FIELD, asked)})

enum outcome capability_grant(const struct act *act)
{
    return grant(act, &act->payload->CapabilityGranted, span_of(nullptr, 0), nullptr);
}

enum outcome capability_delegate(const struct act *act)
{
    const struct payload_CapabilityDelegated *asked = &act->payload->CapabilityDelegated;

    return grant(act, TERMS_OF(asked), asked->from, nullptr);
}

/* The subject's signature was checked with the bundle's (bundle_check_proofs). */
enum outcome capability_enrol(const struct act *act)
{
    const struct payload_KeyEnrolled *asked = &act->payload->KeyEnrolled;

    if (asked->login.size > 0 && !login_is_well_formed(asked, act->authority->rules))
        return OUTCOME_BAD_PAYLOAD;
    return grant(act, TERMS_OF(asked), asked->from, asked);
}
