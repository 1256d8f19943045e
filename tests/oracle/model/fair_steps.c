/* The promises about steps and votes (promises.h). */
#include "tests/oracle/model/promises.h"
#include "tests/oracle/model/steps.h"

static uint64_t foreign_seats(const struct attempt *attempt, const struct model_version *type)
{
    uint64_t seats = 0;

    for (uint32_t i = 0; i < definition_approvers(type->definition).n_keys; i++)
        seats |= (uint64_t)promise_is_foreign(attempt, &type->holders[i]) << i;
    return seats;
}

static bool is_same_company(const struct model *model, const struct key *a, const struct key *b)
{
    return span_eq(model->parameters.companies->of_key(a), model->parameters.companies->of_key(b));
}

static bool has_asker_in_group(const struct model *model, const struct model_object *request,
                               uint32_t seat)
{
    const struct model_version *type = model_type_of(model, request);

    for (uint32_t i = 0; i < definition_approvers(type->definition).n_keys; i++)
        if (model_share_group(type->definition, i, seat) &&
            (is_same_company(model, &type->holders[i], &request->fact.typed.creator) ||
             is_same_company(model, &type->holders[i], &request->requester)))
            return true;
    return false;
}

/* Seats of other companies that could say yes under any policy, at most one for each holder. */
static uint64_t willing_seats(const struct attempt *attempt, const struct model_object *request)
{
    const struct model *model = attempt->model;
    const struct model_version *type = model_type_of(model, request);
    const uint64_t foreign = foreign_seats(attempt, type), no = model_tally(model, request).no;
    uint64_t seats = 0;

    for (uint32_t i = 0; i < definition_approvers(type->definition).n_keys; i++)
        if ((foreign >> i & 1) && model_has_vote(model, type, i) &&
            model_seats_of(type, &type->holders[i]) == UINT64_C(1) << i && !(no >> i & 1) &&
            !has_asker_in_group(model, request, i))
            seats |= UINT64_C(1) << i;
    return seats;
}

/* `after` is nullptr if the vote has deleted the request. */
static void expect_no_veto(struct attempt *attempt, const struct model_step *step,
                           const struct model_object *before, const struct model_object *after)
{
    const struct model *model = attempt->model;
    const struct definition *definition = step->type->definition;
    const uint32_t need = definition_approvers(definition).need;
    const uint64_t yes = model_tally(model, before).yes & foreign_seats(attempt, step->type);
    const uint32_t from = model_state_of(model, before), to = model_state_of(model, after);

    if (model_count_groups(definition, yes) >= need && to != step->rule.only_target)
        promise_break(attempt, PROMISE_veto, "ends an approval that rests on others");
    if (to != from && to == step->rule.denied && !(step->rule.from >> to & 1) &&
        model_count_groups(definition, willing_seats(attempt, before)) >= need)
        promise_break(attempt, PROMISE_veto, "denies a request that others can approve");
}

/* A member could otherwise take the last place among the k, and leave it when it is too late. */
static void expect_yes_is_heard(struct attempt *attempt, const struct model_step *step,
                                const struct model_object *request, enum outcome outcome)
{
    const struct model *model = attempt->model;
    const uint32_t state = model_state_of(model, request);

    if (outcome == OUTCOME_VOTE_TOO_LATE && step->asked.vote == STEP_VOTE_YES &&
        step->asked.request == request->fact.typed.request_revision &&
        state == step->rule.only_target && model_tally(model, request).yes != 0 &&
        model_pending_state(step->type->definition, state) != MODEL_NONE)
        promise_break(attempt, PROMISE_veto, "cannot add its yes to an unused approval");
}

static void expect_fair_vote(struct attempt *attempt, const struct model_step *step,
                             const struct model_object *before, enum outcome outcome)
{
    const struct model *model = attempt->model;
    const struct definition_approvers policy = definition_approvers(step->type->definition);

    if (model_bars_veto(model, step->type->definition))
        expect_yes_is_heard(attempt, step, before, outcome);
    if (outcome != OUTCOME_APPLIED)
        return;
    /* Those who ask under a member's type have accepted that its owner can cancel. */
    if (model_bars_veto(model, step->type->definition) &&
        promise_is_foreign(attempt, &step->type->registrant))
        expect_no_veto(attempt, step, before,
                       model_object(model, attempt->space, step->asked.resource));
    /* T0 can give a company's key rights outside all members, and it then counts as a stranger. */
    if (policy.bars_own_member && step->asked.vote == STEP_VOTE_YES && before->member.size > 0 &&
        model_member_of_key(model, attempt->space, &attempt->signer).size > 0 &&
        !promise_is_foreign(attempt, &before->fact.typed.creator))
        promise_break(attempt, PROMISE_own_request, "approves a request of its own company");
}

void model_expect_fair_step(struct attempt *attempt, const struct model_step *step,
                            const struct model_object *before, enum outcome outcome)
{
    if (!promises_apply(attempt) || model_is_t0(&attempt->signer))
        return;
    /* A retired type ends with its last object. */
    if (step->rule.needs_approval && !definition_is_retired(step->type->definition))
        expect_fair_vote(attempt, step, before, outcome);
    if (step->rule.is_creator_only && outcome == OUTCOME_APPLIED &&
        promise_is_foreign(attempt, &before->fact.typed.creator))
        promise_break(attempt, PROMISE_creator, "acts for the creator of another's object %s",
                      model_shorten(before->fact.name));
}

/* A decision may end the votes afterwards. */
void model_expect_votes_kept(struct attempt *attempt, const struct model_version *type,
                             uint64_t changed)
{
    if (promises_apply(attempt) && (changed & foreign_seats(attempt, type)) != 0)
        promise_break(attempt, PROMISE_vote, "changes another's yes or no");
}
