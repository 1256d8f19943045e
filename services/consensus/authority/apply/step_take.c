#include "services/consensus/authority/apply/step_take.h"

#include "common/pure/schema/approval_name.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/apply/leased_object.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/creator.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/apply/step_lapse.h"
#include "services/consensus/authority/apply/step_vote.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/capability/act_party.h"
#include "services/consensus/authority/object/object_party.h"

/* A step on its way through the checks. */
struct taking {
    const struct act *act;
    const struct step_envelope *envelope;
    const struct type_version *version; /* the newest */
    struct definition_step rule;
    struct object_plan *plan;
    uint32_t from, to;
    bool stays; /* the state is not entered anew, so its lapse keeps running */
    struct tally tally;
};

static struct capability_need need_of(const struct act *act, const struct step_envelope *envelope,
                                      struct span right, struct rights_filter *filter)
{
    bool has_many = act->authority->actors[act->actor].n_capabilities > 2;

    if (has_many)
        rights_filter_init(filter, &act->authority->seed, right);
    return (struct capability_need){.actor = act->actor,
                                    .space = act->space,
                                    .right = right,
                                    .filter = has_many ? filter : nullptr,
                                    .resource = envelope->resource,
                                    .time_ms = act->time_ms};
}

bool step_is_allowed(const struct act *act, const struct admit_step *step)
{
    const struct definition_step rule =
        definition_step(step->type->newest->definition, step->number);
    UNCLEARED struct rights_filter filter;

    if (act->actor == SLOT_NONE || rule.needs_approval)
        return act->actor != SLOT_NONE;
    const struct capability_need need = need_of(act, &step->envelope, rule.right, &filter);
    return capability_allows(act->authority, &need);
}

enum outcome step_prepare(const struct act *act, const struct admit_step *step,
                          struct object_plan *ret_plan)
{
    struct authority *authority = act->authority;

    if (!step_is_allowed(act, step))
        return OUTCOME_NO_RIGHT;
    *ret_plan = object_plan_of(authority, act->space, step->envelope.resource);
    if (ret_plan->slot != SLOT_NONE && lapse_is_due(authority, ret_plan->slot)) {
        lapse_take(authority, act->derived, ret_plan->slot);
        ret_plan->slot = table_find(&authority->objects.table, &ret_plan->key);
    } else if (ret_plan->slot != SLOT_NONE) {
        lapse_votes(authority, act->derived, ret_plan->slot);
    }
    return OUTCOME_APPLIED;
}

/* ---- checks ---- */

static bool is_leased_to_other_member(const struct act *act, uint32_t slot)
{
    const uint32_t lease =
        lease_find_id(act->authority, &act->authority->objects.all[slot].lease_id);

    return lease != SLOT_NONE && !lease_may_step_on(act, &act->authority->leases[lease]);
}

/* A validator sees each request before it is ordered, so its member could take the id first. */
static bool takes_foreign_id(const struct taking *taking)
{
    const struct act *act = taking->act;
    const struct span name = taking->envelope->resource;

    if (taking->version->n_seats == 0 || !member_space_is_joint(act->authority, act->space) ||
        !approval_name_has_form(name))
        return false;
    const struct hash digest =
        approval_digest(&act->authority->actors[act->actor].key, step_data(taking->envelope));
    return !approval_name_is_bound(name, &digest);
}

static bool acts_for_creator(const struct taking *taking)
{
    const struct act *act = taking->act;
    UNCLEARED struct rights_filter filter;

    return creator_is_represented(act, typed_at(act->authority, taking->plan->slot),
                                  need_of(act, taking->envelope, taking->rule.right, &filter));
}

static enum outcome check_start(struct taking *taking)
{
    const struct act *act = taking->act;
    uint32_t slot = taking->plan->slot;

    if (taking->rule.needs_approval)
        return vote_judge(act, taking->envelope, taking->rule.from, slot, &taking->tally);
    if ((taking->rule.from & DEFINITION_BIT(taking->from)) == 0)
        return OUTCOME_STEP_WRONG_STATE;
    if (slot == SLOT_NONE && definition_is_retired(taking->version->definition))
        return OUTCOME_TYPE_RETIRED;
    if (slot == SLOT_NONE && takes_foreign_id(taking))
        return OUTCOME_STEP_NOT_CREATOR;
    if (taking->rule.is_creator_only && slot != SLOT_NONE && !acts_for_creator(taking))
        return OUTCOME_STEP_NOT_CREATOR;
    if (slot != SLOT_NONE && is_leased_to_other_member(act, slot))
        return OUTCOME_LEASE_NOT_HOLDER;
    return OUTCOME_APPLIED;
}

static bool is_as_expected(const struct taking *taking)
{
    const struct step_envelope *envelope = taking->envelope;
    uint32_t slot = taking->plan->slot;
    const struct object *object =
        slot != SLOT_NONE ? &taking->act->authority->objects.all[slot] : nullptr;

    if (envelope->has_if_revision &&
        envelope->if_revision != (object != nullptr ? object->revision : 0))
        return false;
    return hash_is_zero(&envelope->if_digest) ||
           (object != nullptr && hash_eq(&envelope->if_digest, &object->digest));
}

/* The `state` of a vote is the state that it votes for. */
static bool choose_target(struct taking *taking)
{
    const struct span asked = taking->envelope->state;
    uint32_t targets = taking->rule.needs_approval ? DEFINITION_BIT(taking->rule.only_target)
                                                   : taking->rule.to[taking->from];

    taking->to = asked.size > 0 ? definition_find_state(taking->version->definition, asked)
                                : (uint32_t)__builtin_ctz(targets);
    if (taking->to == DEFINITION_UNKNOWN || (targets & DEFINITION_BIT(taking->to)) == 0 ||
        (asked.size == 0 && targets != DEFINITION_BIT(taking->to)))
        return false;
    taking->stays = taking->rule.stays;
    if (taking->rule.needs_approval && taking->tally.result != VOTE_APPROVED) {
        taking->stays = taking->tally.result == VOTE_OPEN;
        taking->to = taking->stays ? taking->from : taking->rule.denied;
    } else if (taking->rule.needs_approval) {
        /* A vote on an approved request does not extend its time. */
        taking->stays = (taking->rule.from & DEFINITION_BIT(taking->from)) == 0;
    }
    return true;
}

/* A lease or a time that had no effect would mislead the sender. */
static bool fits_lapse(const struct taking *taking)
{
    const struct step_envelope *envelope = taking->envelope;
    const struct definition_state state = definition_state(taking->version->definition, taking->to);

    if (taking->stays || taking->rule.needs_approval)
        return envelope->lease.size == 0 && envelope->ttl_ms == 0;
    return state.lapses_with_lease == (envelope->lease.size > 0) &&
           (envelope->ttl_ms == 0 || state.lapse_ms != 0);
}

static enum outcome check(struct taking *taking)
{
    const struct act *act = taking->act;
    const struct step_envelope *envelope = taking->envelope;
    struct object_plan *plan = taking->plan;

    if (envelope->before_ms != 0 && act->time_ms >= envelope->before_ms)
        return OUTCOME_OBJECT_TOO_LATE;
    enum outcome outcome = check_start(taking);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!is_as_expected(taking))
        return OUTCOME_REVISION_MISMATCH;
    if (!choose_target(taking))
        return OUTCOME_STEP_WRONG_TARGET;
    if (!fits_lapse(taking))
        return OUTCOME_STEP_WRONG_LAPSE;
    if (envelope->lease.size > 0)
        return object_find_lease(act, envelope->lease, &envelope->lease_id, &plan->lease);
    if (taking->stays && plan->slot != SLOT_NONE)
        plan->lease =
            lease_find_id(act->authority, &act->authority->objects.all[plan->slot].lease_id);
    return OUTCOME_APPLIED;
}

/* ---- changes ---- */

/* Only a step that stores its payload needs room, and its signer then pays. */
static enum outcome change_object(const struct taking *taking)
{
    UNCLEARED struct rights_filter filter;
    const struct capability_need need =
        need_of(taking->act, taking->envelope, taking->rule.right, &filter);
    struct object_plan *plan = taking->plan;

    plan->is_delete = taking->to == DEFINITION_NONE;
    plan->keeps_value = !taking->rule.stores_payload;
    plan->value = step_data(taking->envelope);
    plan->need = plan->keeps_value ? nullptr : &need;
    enum outcome outcome = object_apply(taking->act, plan, 1);
    plan->need = nullptr;
    return outcome;
}

static void change_entry(const struct taking *taking)
{
    struct authority *authority = taking->act->authority;
    const struct key *signer = &authority->actors[taking->act->actor].key;
    const struct actor_ref actor = actor_ref_of(authority, taking->act->actor);
    uint64_t revision = object_revision(authority, taking->act->number);
    struct typed *typed = typed_at(authority, taking->plan->slot);

    if (taking->from == DEFINITION_NONE) {
        *typed = (struct typed){
            .type = taking->version->type, .creator = *signer, .creator_actor = actor};
        typed->type->n_objects++;
        creator_note_member(taking->act, typed);
        object_party_note_author(taking->act, taking->plan->slot);
    }
    if (taking->rule.needs_approval) {
        typed_set_voters(typed, typed->type->newest);
        typed->yes = taking->tally.yes;
        typed->no = taking->tally.no;
        object_party_note_vote(taking->act, taking->plan->slot,
                               voter_of(taking->act, taking->version).index);
        if (taking->envelope->vote == STEP_VOTE_YES)
            seat_note_use(taking->act, taking->version->type,
                          voter_of(taking->act, taking->version).index);
        if (taking->stays)
            vote_reopen(authority, typed);
    }
    if (!taking->stays)
        typed_enter(authority, typed, taking->to, taking->envelope->ttl_ms);

    bool is_changed = !taking->stays || taking->rule.stores_payload;
    if (is_changed && !taking->rule.needs_approval) {
        typed->requester = *signer;
        typed->requester_actor = actor;
    }
    /* A decision can lead to a second vote, which begins afresh. */
    if (is_changed && (!taking->rule.needs_approval ||
                       definition_takes_votes(taking->version->definition, taking->to)))
        vote_begin_request(typed, revision);
    typed_commit(authority, taking->plan->slot);
}

static void derive_change(const struct taking *taking)
{
    const struct act *act = taking->act;
    UNCLEARED union event_payload payload;

    if (taking->to != DEFINITION_NONE) {
        typed_derive(act->authority, act->derived, taking->plan->slot, EVENT_ObjectStepped,
                     !taking->rule.stores_payload);
        return;
    }
    payload.ObjectStepped =
        (struct payload_ObjectStepped){.resource = taking->envelope->resource,
                                       .type = definition_name(taking->version->definition)};
    authority_derive(act->authority, act->derived, act->space, EVENT_ObjectStepped, &payload);
}

enum outcome step_take(const struct act *act, const struct admit_step *step,
                       struct object_plan *plan)
{
    struct taking taking = {
        .act = act,
        .envelope = &step->envelope,
        .version = step->type->newest,
        .rule = definition_step(step->type->newest->definition, step->number),
        .plan = plan,
        .from = plan->slot != SLOT_NONE ? typed_state(typed_at(act->authority, plan->slot))
                                        : DEFINITION_NONE,
    };
    UNCLEARED struct decision decision;

    enum outcome outcome = check(&taking);
    if (outcome != OUTCOME_APPLIED ||
        (taking.from == DEFINITION_NONE && taking.to == DEFINITION_NONE))
        return outcome;
    bool decides = taking.tally.result != VOTE_OPEN;
    if (decides)
        decision_take(act->authority, plan->slot, &taking.tally, &decision);
    outcome = change_object(&taking);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (taking.to != DEFINITION_NONE)
        change_entry(&taking);
    derive_change(&taking);
    if (decides)
        decision_derive(act->authority, act->derived, &decision);
    act_party_of_step(act);
    return OUTCOME_APPLIED;
}
