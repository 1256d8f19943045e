/* Approvals by k of n. */
#include "common/pure/base/hash.h"
#include "tests/oracle/model/steps.h"

/* The states in which votes are cast, a bit each. */
static uint32_t pending_states(const struct definition *definition)
{
    uint32_t states = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        states |= step.needs_approval ? step.from : 0;
    }
    return states;
}

bool model_is_pending(const struct definition *definition, uint32_t state)
{
    return (pending_states(definition) >> state & 1) != 0;
}

uint32_t model_pending_state(const struct definition *definition, uint32_t state)
{
    const uint32_t pending = pending_states(definition);
    uint32_t before = 0;
    bool can_be_used = false;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (step.needs_approval && step.only_target == state)
            before |= step.from;
        can_be_used |= (step.from >> state & 1) && !step.stays && (step.from & pending) == 0;
    }
    return before != 0 && can_be_used && !(pending >> state & 1) ? (uint32_t)__builtin_ctz(before)
                                                                 : MODEL_NONE;
}

/* The version that lists the voters. Without votes, that is the newest. nullptr: it was dropped. */
static const struct model_version *voters_of(const struct model *model,
                                             const struct model_object *object)
{
    return model_version(model, object->space, object->type_prefix,
                         object->fact.typed.votes_version);
}

uint64_t model_remaining_yeses(const struct model *model, const struct model_object *object)
{
    const struct definition *definition = model_type_of(model, object)->definition;
    const struct model_version *voters = voters_of(model, object);
    const uint32_t state = model_state_of(model, object);
    uint64_t yes = object->fact.typed.yes;

    if (yes == 0 || (!model_is_pending(definition, state) &&
                     model_pending_state(definition, state) == MODEL_NONE))
        return yes;
    if (voters == nullptr)
        return 0;
    for (uint32_t i = 0; i < definition_approvers(voters->definition).n_keys; i++)
        if (!model_has_vote(model, voters, i) ||
            model_seat(model, voters, i)->since > object->fact.revision)
            yes &= ~(UINT64_C(1) << i);
    return yes;
}

bool model_has_enough_yeses(const struct model *model, const struct model_object *object,
                            uint64_t yes)
{
    const struct model_version *voters = voters_of(model, object);

    return voters != nullptr && model_count_groups(voters->definition, yes) >=
                                    definition_approvers(voters->definition).need;
}

static bool has_present_votes(const struct model *model, const struct model_object *object)
{
    return object->fact.typed.votes_version >= model_type_of(model, object)->votes_since &&
           voters_of(model, object) != nullptr;
}

struct model_tally model_tally(const struct model *model, const struct model_object *object)
{
    if (!has_present_votes(model, object))
        return (struct model_tally){0, 0, nullptr};
    return (struct model_tally){model_remaining_yeses(model, object), object->fact.typed.no,
                                nullptr};
}

struct model_request model_request(const struct model *model, const struct model_object *object)
{
    const struct definition *definition = model_type_of(model, object)->definition;
    const struct object_typed *stored = &object->fact.typed;
    const struct model_tally tally = model_tally(model, object);
    const uint64_t yes = model_remaining_yeses(model, object);
    uint32_t state = model_state_of(model, object);

    if (!model_is_pending(definition, state) && yes != stored->yes &&
        !model_has_enough_yeses(model, object, yes))
        state = model_pending_state(definition, state);
    if (model_is_pending(definition, state))
        return (struct model_request){definition_state(definition, state).name,
                                      definition_approvers(definition), tally.yes, tally.no};
    if (voters_of(model, object) == nullptr)
        return (struct model_request){stored->state, definition_approvers(definition), 0, 0};
    return (struct model_request){
        stored->state, definition_approvers(voters_of(model, object)->definition), yes, stored->no};
}

/* ---- a vote ---- */

/* Has the key, which is an approver's present one, asked for this? */
static bool has_asked(const struct model *model, const struct model_object *object,
                      const struct key *key)
{
    const struct key creator = model_creator(model, object),
                     requester = model_requester(model, object);

    return key_eq(key, &creator) || key_eq(key, &requester);
}

/* Does the key hold a seat that is listed under the very key that has asked? */
static bool is_listed_as_asker(const struct model_version *type, const struct model_object *object,
                               const struct key *key)
{
    const uint32_t seats[] = {model_approver(type, &object->fact.typed.creator),
                              model_approver(type, &object->requester)};

    for (size_t i = 0; i < N_ELEMENTS(seats); i++)
        if (seats[i] != MODEL_NONE && key_eq(&type->holders[seats[i]], key))
            return true;
    return false;
}

static bool works_for(const struct model *model, uint32_t space, const struct key *key,
                      struct span member)
{
    EACH (held, model->capabilities)
        if (model_allows(held, (struct model_need){*key, .space = space}) && member.size > 0 &&
            span_eq(model_member_of(model, INDEX(model->capabilities, held)), member))
            return true;
    return false;
}

/* With `own_member: false`, a group has no vote if one of its keys has asked, or works for a member
 * that has. */
static bool is_colleague_of_asker(const struct model *model, const struct model_object *object,
                                  const struct key *key)
{
    const struct model_version *type = model_type_of(model, object);
    const struct definition_approvers approvers = definition_approvers(type->definition);
    const struct key requester = model_requester(model, object);
    const struct span of_requester = model_member_of_key(model, object->space, &requester);

    for (uint32_t i = 0; approvers.bars_own_member && i < approvers.n_keys; i++) {
        const struct key *holder = &type->holders[i];
        if (!has_asked(model, object, holder) && !is_listed_as_asker(type, object, holder) &&
            !works_for(model, object->space, holder, object->member) &&
            !works_for(model, object->space, holder, of_requester))
            continue;
        for (uint32_t k = 0; k < approvers.n_keys; k++)
            if (key_eq(&type->holders[k], key) && model_share_group(type->definition, i, k))
                return true;
    }
    return false;
}

static bool may_yet_say_yes(const struct model *model, const struct model_object *object,
                            const struct model_tally *tally, uint32_t i)
{
    const struct model_version *type = model_type_of(model, object);
    const struct key *holder = &type->holders[i];
    const uint64_t own = model_seats_of(type, holder);

    if (!model_has_vote(model, type, i) || (tally->no & own) ||
        is_listed_as_asker(type, object, holder) || is_colleague_of_asker(model, object, holder) ||
        (model->rules >= 5 && has_asked(model, object, holder)))
        return false;
    return tally->yes & own ? tally->yes >> i & 1 : model_voter(model, type, holder) == i;
}

static bool is_cancel_of_owner(const struct attempt *attempt, const struct model_step *step)
{
    return step->asked.vote == STEP_VOTE_CANCEL && model_may_govern(attempt, step->type) &&
           model_may(attempt->model, signer_needs(attempt, "schema/register", step->type->prefix));
}

bool model_bars_veto(const struct model *model, const struct definition *definition)
{
    return model->rules >= 7 || definition_approvers(definition).bars_veto;
}

/* Without vetoes, an approver's cancel is its no. */
static enum step_vote meaning_of(const struct attempt *attempt, const struct model_step *step)
{
    return step->asked.vote == STEP_VOTE_CANCEL && !is_cancel_of_owner(attempt, step) &&
                   model_bars_veto(attempt->model, step->type->definition)
               ? STEP_VOTE_NO
               : step->asked.vote;
}

static enum outcome check_on_pending(const struct attempt *attempt, const struct model_step *step,
                                     const struct model_object *object)
{
    const struct model *model = attempt->model;
    const struct model_tally tally = model_tally(model, object);
    const uint64_t own = model_own_votes(attempt, step->type);
    const enum step_vote vote = meaning_of(attempt, step);

    if (vote == STEP_VOTE_CANCEL)
        return OUTCOME_STEP_WRONG_STATE;
    if (has_asked(model, object, &attempt->signer) ||
        is_listed_as_asker(step->type, object, &attempt->signer) ||
        is_colleague_of_asker(model, object, &attempt->signer))
        return OUTCOME_VOTE_OWN_REQUEST;
    if (vote == STEP_VOTE_RETRACT)
        return tally.yes & own ? OUTCOME_APPLIED : OUTCOME_VOTE_NO_YES;
    if ((tally.no & own) || ((tally.yes & own) && (vote == STEP_VOTE_YES || model->rules < 4)))
        return OUTCOME_VOTE_REPEATED;
    const uint32_t voter = model_voter(model, step->type, &attempt->signer);
    for (uint32_t i = 0; vote == STEP_VOTE_YES && i < DEFINITION_APPROVERS_MAX; i++)
        if ((tally.yes >> i & 1) && model_share_group(step->type->definition, i, voter))
            return OUTCOME_VOTE_REPEATED;
    return OUTCOME_APPLIED;
}

static enum outcome check_vote(const struct attempt *attempt, const struct model_step *step,
                               const struct model_object *object)
{
    const struct model *model = attempt->model;
    const enum step_vote vote = meaning_of(attempt, step);
    const bool is_owner = is_cancel_of_owner(attempt, step);

    /* A retired type may just have lost its last object, and with it its approvers. */
    if (!is_owner && model_type(model, attempt->space, step->asked.resource) != nullptr)
        REQUIRE(model_check_approver(attempt, step->type));
    if (object == nullptr || step->asked.request != object->fact.typed.request_revision)
        return OUTCOME_VOTE_TOO_LATE;
    const uint32_t state = model_state_of(model, object);
    if (step->rule.from >> state & 1)
        return check_on_pending(attempt, step, object);

    const uint32_t pending = model_pending_state(step->type->definition, state);
    if (pending == MODEL_NONE || !(step->rule.from >> pending & 1) || model->rules < 4)
        return OUTCOME_VOTE_TOO_LATE;
    if (vote == STEP_VOTE_YES)
        return model_bars_veto(model, step->type->definition) && has_present_votes(model, object)
                   ? check_on_pending(attempt, step, object)
                   : OUTCOME_VOTE_TOO_LATE;
    if (is_owner || (voters_of(model, object) != nullptr &&
                     (object->fact.typed.yes & model_own_votes(attempt, voters_of(model, object)))))
        return OUTCOME_APPLIED;
    return vote == STEP_VOTE_NO ? OUTCOME_VOTE_TOO_LATE : OUTCOME_VOTE_NO_YES;
}

enum outcome model_vote(const struct attempt *attempt, const struct model_step *step,
                        const struct model_object *object, struct model_tally *ret_tally)
{
    const struct definition_approvers approvers = definition_approvers(step->type->definition);
    const uint32_t voter = model_voter(attempt->model, step->type, &attempt->signer);
    const enum step_vote vote = meaning_of(attempt, step);
    uint64_t possible = 0;

    REQUIRE(check_vote(attempt, step, object));
    struct model_tally tally = model_tally(attempt->model, object);
    tally.yes &= ~model_own_votes(attempt, step->type);
    if (vote == STEP_VOTE_YES)
        tally.yes |= UINT64_C(1) << voter;
    else if (vote != STEP_VOTE_RETRACT && voter != MODEL_NONE)
        tally.no |= UINT64_C(1) << voter;
    for (uint32_t i = 0; i < approvers.n_keys; i++)
        possible |= (uint64_t)may_yet_say_yes(attempt->model, object, &tally, i) << i;
    const uint32_t n_yes = model_count_groups(step->type->definition, tally.yes);
    const uint32_t n_possible = model_count_groups(step->type->definition, possible);
    tally.decision = vote == STEP_VOTE_CANCEL                       ? "cancelled"
                     : n_yes >= approvers.need                      ? "approved"
                     : tally.no != 0 && n_possible < approvers.need ? "denied"
                                                                    : nullptr;
    *ret_tally = tally;
    return OUTCOME_APPLIED;
}

struct span model_list_voters(struct definition_approvers approvers, uint64_t bits)
{
    struct key keys[DEFINITION_APPROVERS_MAX];
    size_t n = 0;

    for (uint32_t i = 0; i < approvers.n_keys; i++)
        if (bits >> i & 1)
            keys[n++] = approvers.keys[i];
    return model_copy(span_of(keys, n * sizeof(*keys)));
}

void model_record_decision(struct attempt *attempt, const struct model_object *request,
                           const struct model_tally *tally)
{
    const struct definition *definition = model_type_of(attempt->model, request)->definition;
    const struct definition_approvers approvers = definition_approvers(definition);
    const bool is_tool =
        definition_find_step(definition, span_of_text("ToolRequested")) != DEFINITION_UNKNOWN;
    const union event_payload payload = {
        .AdjudicationResolved = {.resource = request->fact.name,
                                 .decision = span_of_text(tally->decision),
                                 .request = request->fact.typed.request_revision,
                                 .digest = hash_bytes(request->fact.value),
                                 .requester = request->requester,
                                 .need = approvers.need,
                                 .yes = model_list_voters(approvers, tally->yes),
                                 .no = model_list_voters(approvers, tally->no)}};

    attempt_derive(attempt, request->space,
                   strcmp(tally->decision, "expired") == 0 ? EVENT_AdjudicationTimeout
                   : is_tool                               ? EVENT_ToolDecided
                                                           : EVENT_AdjudicationResolved,
                   &payload);
}
