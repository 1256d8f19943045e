#include "services/consensus/authority/apply/step_vote.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/type/type_owner.h"

struct voter voter_of(const struct act *act, const struct type_version *version)
{
    const struct authority *authority = act->authority;
    const struct actor *actor = &authority->actors[act->actor];
    const uint32_t own = seats_of_holder(version, &actor->key);
    struct voter voter = {seat_choose(authority, version, own), own};

    if (authority->rules >= RULES_LASTING_SEATS || actor->older == SLOT_NONE)
        return voter;
    for (uint32_t i = 0; i < version->n_seats; i++)
        if (actor_answers_to(authority, act->actor, &version->holders[i]))
            voter.own |= 1u << i;
    return voter;
}

enum outcome voter_judge(const struct act *act, const struct type *type, struct voter voter)
{
    if (voter.index == DEFINITION_UNKNOWN)
        return OUTCOME_VOTE_NOT_APPROVER;
    return seats_held(act->authority, type->newest, 1u << voter.index, SEATS_NOW) != 0
               ? OUTCOME_APPLIED
               : OUTCOME_VOTE_REVOKED;
}

/* Each step first drops the votes that no longer count, so all stored ones counted at its revision.
 */
uint16_t vote_counting(const struct authority *authority, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);

    if (typed->yes == 0 || authority->rules < RULES_TEAMS)
        return typed->yes;
    const uint32_t state = typed_state(typed);
    if (!definition_takes_votes(typed_definition(typed), state) &&
        definition_reopened(typed_definition(typed), state) == DEFINITION_UNKNOWN)
        return typed->yes;
    const struct type_version *voters = typed_voters(typed);
    return voters != nullptr ? (uint16_t)seats_held(authority, voters, typed->yes,
                                                    authority->objects.all[slot].revision)
                             : 0;
}

void vote_reopen(const struct authority *authority, struct typed *typed)
{
    const uint32_t state = definition_reopened(typed_definition(typed), typed_state(typed));
    const struct type_version *voters = typed_voters(typed);
    const bool has_enough =
        voters != nullptr && definition_count_groups(voters->definition, typed->yes) >=
                                 definition_approvers(voters->definition).need;

    if (state != DEFINITION_UNKNOWN && !has_enough)
        typed_enter(authority, typed, state,
                    typed->lapses_ms > authority->time_ms ? typed->lapses_ms - authority->time_ms
                                                          : 0);
}

static bool has_votes_of_present_policy(const struct typed *typed)
{
    return typed_voters(typed) != nullptr &&
           typed->votes_version >= typed->type->newest->policy_since;
}

struct tally vote_tally(const struct authority *authority, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);

    return has_votes_of_present_policy(typed)
               ? (struct tally){vote_counting(authority, slot), typed->no, VOTE_OPEN}
               : (struct tally){0, 0, VOTE_OPEN};
}

/* In any other state the votes stay, so that readers see who decided. */
void vote_begin_request(struct typed *typed, uint64_t revision)
{
    typed->request_revision = revision;
    if (typed->votes_version == 0 ||
        !definition_takes_votes(typed_definition(typed), typed_state(typed)))
        return;
    typed_set_voters(typed, nullptr);
    typed->yes = typed->no = 0;
}

/* Adds to the requester's own seats those of its member, and all others of their groups. */
static uint32_t with_colleagues(const struct authority *authority, const struct typed *typed,
                                uint32_t own)
{
    const struct type_version *version = typed->type->newest;
    const uint32_t space = typed->type->space;
    const struct key *editor = actor_ref_key(authority, typed->requester_actor, &typed->requester);
    const struct joint_name of_editor =
        member_of_actor(authority, actor_find(authority, editor), space);
    uint32_t bits = 0;

    for (uint32_t i = 0; i < version->n_seats; i++) {
        const uint32_t holder = actor_find(authority, &version->holders[i]);
        if ((own >> i & 1) != 0 || member_employs(authority, holder, space, &typed->member) ||
            member_employs(authority, holder, space, &of_editor))
            bits |= definition_group_bits(version->definition, i);
    }
    return bits;
}

/* The seats that cannot vote on the request, because it is their own. */
static uint32_t requesting_seats(const struct authority *authority, const struct typed *typed)
{
    const struct type_version *version = typed->type->newest;
    const struct key *listed = definition_approvers(version->definition).keys;
    uint32_t bits = 0;

    for (uint32_t i = 0; i < version->n_seats; i++)
        if (key_eq(&listed[i], &typed->creator) || key_eq(&listed[i], &typed->requester))
            bits |= 1u << i;
    if (authority->rules < RULES_LASTING_SEATS)
        return bits;
    bits |= seats_of_holder(version, typed_current_creator(authority, typed)) |
            seats_of_holder(version,
                            actor_ref_key(authority, typed->requester_actor, &typed->requester));
    return definition_approvers(version->definition).bars_own_member
               ? with_colleagues(authority, typed, bits)
               : bits;
}

uint32_t vote_barred(const struct authority *authority, uint32_t slot)
{
    return requesting_seats(authority, typed_at(authority, slot));
}

static bool is_own_request(const struct act *act, const struct typed *typed, struct voter voter)
{
    if (act->authority->rules >= RULES_LASTING_SEATS)
        return (requesting_seats(act->authority, typed) & voter.own) != 0;
    return actor_answers_to(act->authority, act->actor, &typed->creator) ||
           actor_answers_to(act->authority, act->actor, &typed->requester);
}

/* The seats whose yes the request has or could still get, one for each holder. */
static uint32_t seats_in_reach(const struct authority *authority, const struct typed *typed,
                               const struct tally *tally)
{
    const struct type_version *version = typed->type->newest;
    const uint32_t barred = tally->no | requesting_seats(authority, typed);
    uint32_t held = seats_held(authority, version, SEATS_ALL, SEATS_NOW), in_reach = 0;

    while (held != 0) {
        const uint32_t first = (uint32_t)__builtin_ctz(held);
        const uint32_t own = seats_of_holder(version, &version->holders[first]);
        if ((own & barred) == 0)
            in_reach |= (own & tally->yes) != 0 ? own & tally->yes : 1u << first;
        held &= ~own;
    }
    return in_reach;
}

/* A request is denied as soon as too few are left who could still approve it. */
static enum vote_result result_of(const struct authority *authority, const struct typed *typed,
                                  const struct tally *tally)
{
    const struct definition *definition = typed_definition(typed);
    const uint32_t need = definition_approvers(definition).need;

    if (definition_count_groups(definition, tally->yes) >= need)
        return VOTE_APPROVED;
    if (tally->no != 0 &&
        definition_count_groups(definition, seats_in_reach(authority, typed, tally)) < need)
        return VOTE_DENIED;
    return VOTE_OPEN;
}

/* Of an approved request, which keeps its votes when the approvers change. */
static bool rests_on_signer(const struct act *act, const struct typed *typed)
{
    const struct type_version *voters = typed_voters(typed);

    return voters != nullptr && (voter_of(act, voters).own & typed->yes) != 0;
}

static enum outcome judge_on_approved(const struct act *act, const struct typed *typed,
                                      enum step_vote vote, bool is_owner)
{
    if (vote != STEP_VOTE_YES && (is_owner || rests_on_signer(act, typed)))
        return OUTCOME_APPLIED;
    return vote <= STEP_VOTE_NO ? OUTCOME_VOTE_TOO_LATE : OUTCOME_VOTE_NO_YES;
}

static enum outcome judge_on_pending(const struct act *act, uint32_t slot, enum step_vote vote,
                                     struct voter voter)
{
    const struct authority *authority = act->authority;
    const struct typed *typed = typed_at(authority, slot);
    const struct tally tally = vote_tally(authority, slot);

    if (vote == STEP_VOTE_CANCEL)
        return OUTCOME_STEP_WRONG_STATE;
    if (is_own_request(act, typed, voter))
        return OUTCOME_VOTE_OWN_REQUEST;
    if (vote == STEP_VOTE_RETRACT)
        return (tally.yes & voter.own) != 0 ? OUTCOME_APPLIED : OUTCOME_VOTE_NO_YES;
    if (vote == STEP_VOTE_YES &&
        (tally.yes & definition_group_bits(typed_definition(typed), voter.index)) != 0)
        return OUTCOME_VOTE_REPEATED;
    const bool replaces_yes = vote == STEP_VOTE_NO && authority->rules >= RULES_TEAMS;
    return (((replaces_yes ? 0u : tally.yes) | tally.no) & voter.own) != 0 ? OUTCOME_VOTE_REPEATED
                                                                           : OUTCOME_APPLIED;
}

enum outcome vote_judge(const struct act *act, const struct step_envelope *envelope, uint32_t from,
                        uint32_t slot, struct tally *ret_tally)
{
    const struct authority *authority = act->authority;
    const struct type *type = type_find(authority, act->space, envelope->resource);

    if (type == nullptr) /* it is retired, and its last object has just lapsed */
        return OUTCOME_VOTE_TOO_LATE;
    const struct voter voter = voter_of(act, type->newest);
    const bool bars_veto = authority->rules >= RULES_VETOES_ENDED ||
                           definition_approvers(type->newest->definition).bars_veto;
    const bool cancels = envelope->vote == STEP_VOTE_CANCEL;
    const bool is_owner = cancels && type_owner_may_register(act, type_prefix(type)) &&
                          type_owner_may_govern(act, type);
    const enum step_vote vote = cancels && bars_veto && !is_owner ? STEP_VOTE_NO : envelope->vote;
    enum outcome outcome = is_owner ? OUTCOME_APPLIED : voter_judge(act, type, voter);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (slot == SLOT_NONE)
        return OUTCOME_VOTE_TOO_LATE;

    const struct typed *typed = typed_at(authority, slot);
    const uint32_t state = typed_state(typed),
                   reopened = definition_reopened(typed_definition(typed), state);
    const bool is_approved = reopened != DEFINITION_UNKNOWN && authority->rules >= RULES_TEAMS;
    if ((from & DEFINITION_BIT(is_approved ? reopened : state)) == 0 ||
        envelope->request != typed->request_revision)
        return OUTCOME_VOTE_TOO_LATE;
    const bool adds_yes = vote == STEP_VOTE_YES && bars_veto && has_votes_of_present_policy(typed);
    outcome = is_approved && !adds_yes ? judge_on_approved(act, typed, vote, is_owner)
                                       : judge_on_pending(act, slot, vote, voter);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    struct tally tally = vote_tally(authority, slot);
    tally.yes &= (uint16_t)~voter.own;
    if (vote != STEP_VOTE_RETRACT && voter.index != DEFINITION_UNKNOWN)
        *(vote == STEP_VOTE_YES ? &tally.yes : &tally.no) |= (uint16_t)(1u << voter.index);
    tally.result = vote == STEP_VOTE_CANCEL ? VOTE_CANCELLED : result_of(authority, typed, &tally);
    *ret_tally = tally;
    return OUTCOME_APPLIED;
}

/* ---- the record ---- */

static struct span list_keys(const struct definition *definition, uint32_t bits,
                             struct key *ret_keys)
{
    const struct definition_approvers approvers = definition_approvers(definition);
    size_t n = 0;

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        if ((bits >> i & 1) != 0)
            ret_keys[n++] = approvers.keys[i];
    return span_of(ret_keys, n * sizeof(*ret_keys));
}

static enum event_type record_type(const struct definition *definition, enum vote_result result)
{
    const char *tool = event_info(EVENT_ToolRequested)->name;

    if (result == VOTE_EXPIRED)
        return EVENT_AdjudicationTimeout;
    return definition_find_step(definition, span_of(tool, strlen(tool))) != DEFINITION_UNKNOWN
               ? EVENT_ToolDecided
               : EVENT_AdjudicationResolved;
}

void decision_take(const struct authority *authority, uint32_t slot, const struct tally *tally,
                   struct decision *ret_decision)
{
    static const char *const words[] = {[VOTE_APPROVED] = "approved",
                                        [VOTE_DENIED] = "denied",
                                        [VOTE_EXPIRED] = "expired",
                                        [VOTE_CANCELLED] = "cancelled"};
    const struct typed *typed = typed_at(authority, slot);
    const struct definition *definition = typed_definition(typed);
    const struct span name = object_name(authority, slot);

    memcpy(ret_decision->name, name.data, name.size);
    ret_decision->type = record_type(definition, tally->result);
    ret_decision->space = authority->objects.all[slot].space;
    /* The three types have the same fields. */
    ret_decision->payload.AdjudicationResolved = (struct payload_AdjudicationResolved){
        .resource = span_of(ret_decision->name, name.size),
        .decision = span_of(words[tally->result], strlen(words[tally->result])),
        .request = typed->request_revision,
        .digest = authority->objects.all[slot].digest,
        .requester = typed->requester,
        .need = definition_approvers(definition).need,
        .yes = list_keys(definition, tally->yes, ret_decision->yes),
        .no = list_keys(definition, tally->no, ret_decision->no),
    };
}

void decision_derive(const struct authority *authority, struct derived *derived,
                     const struct decision *decision)
{
    authority_derive(authority, derived, decision->space, decision->type, &decision->payload);
}
