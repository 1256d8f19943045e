#include "services/consensus/authority/step_vote.h"

#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/object.h"

static uint32_t count(uint32_t bits)
{
    return (uint32_t)__builtin_popcount(bits);
}

struct voter voter_of(const struct act *act, const struct definition *definition)
{
    const struct definition_approvers approvers = definition_approvers(definition);
    const struct actor *actor = &act->authority->actors[act->actor];
    struct voter voter = {DEFINITION_UNKNOWN, 0};

    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        if (key_eq(&approvers.keys[i], &actor->key))
            voter.index = i;
        if (voter.index == i || (actor->older != SLOT_NONE &&
                                 actor_answers_to(act->authority, act->actor, &approvers.keys[i])))
            voter.own |= 1u << i;
    }
    return voter;
}

bool vote_is_held_in(const struct definition *definition, uint32_t state)
{
    if (definition_approvers(definition).need == 0)
        return false;
    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (step.needs_approval && (step.from & DEFINITION_BIT(state)) != 0)
            return true;
    }
    return false;
}

struct tally vote_tally(const struct typed *typed)
{
    bool counts = typed->voted_by != NULL &&
                  typed->voted_by->number >= typed->version->type->newest->policy_since;

    return counts ? (struct tally){typed->yes, typed->no, VOTE_OPEN}
                  : (struct tally){0, 0, VOTE_OPEN};
}

/* In any other state the votes stay, so that readers see who decided. */
void vote_begin_request(struct typed *typed, uint64_t revision)
{
    typed->request_revision = revision;
    if (typed->voted_by == NULL || !vote_is_held_in(typed_definition(typed), typed_state(typed)))
        return;
    typed->voted_by = NULL;
    typed->yes = typed->no = 0;
}

/* A request is denied as soon as too few are left who could still approve it. */
static enum vote_result result_of(const struct typed *typed, const struct tally *tally)
{
    const struct definition_approvers approvers = definition_approvers(typed_definition(typed));
    uint32_t n_left = 0;

    if (count(tally->yes) >= approvers.need)
        return VOTE_APPROVED;
    for (uint32_t i = 0; i < approvers.n_keys; i++)
        n_left += (tally->no >> i & 1) == 0 && !key_eq(&approvers.keys[i], &typed->creator) &&
                  !key_eq(&approvers.keys[i], &typed->requester);
    return tally->no != 0 && n_left < approvers.need ? VOTE_DENIED : VOTE_OPEN;
}

enum outcome vote_judge(const struct act *act, const struct step_envelope *envelope, uint32_t from,
                        uint32_t slot, struct tally *ret_tally)
{
    const struct authority *authority = act->authority;
    const struct type *type = type_find(authority, act->space, envelope->resource);
    const struct voter voter = voter_of(act, type->newest->definition);

    if (voter.index == DEFINITION_UNKNOWN)
        return OUTCOME_VOTE_NOT_APPROVER;
    const struct typed *typed = slot != SLOT_NONE ? typed_at(authority, slot) : NULL;
    if (typed == NULL || (from & DEFINITION_BIT(typed_state(typed))) == 0 ||
        envelope->request != typed->request_revision)
        return OUTCOME_VOTE_TOO_LATE;
    if (actor_answers_to(authority, act->actor, &typed->creator) ||
        actor_answers_to(authority, act->actor, &typed->requester))
        return OUTCOME_VOTE_OWN_REQUEST;

    struct tally tally = vote_tally(typed);
    if (((tally.yes | tally.no) & voter.own) != 0)
        return OUTCOME_VOTE_REPEATED;
    *(envelope->vote == STEP_VOTE_YES ? &tally.yes : &tally.no) |= (uint16_t)(1u << voter.index);
    tally.result = result_of(typed, &tally);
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
    static const char *const words[] = {
        [VOTE_APPROVED] = "approved", [VOTE_DENIED] = "denied", [VOTE_EXPIRED] = "expired"};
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
