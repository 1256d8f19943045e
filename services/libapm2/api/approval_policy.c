#include "services/libapm2/api/approval_policy.h"

/* ---- steps by what they do ---- */

static bool starts_from(const struct definition_step *step, uint32_t state)
{
    return (step->from & DEFINITION_BIT(state)) != 0;
}

/* DEFINITION_UNKNOWN if the step has several targets from there, or none. */
static uint32_t target_from(const struct definition_step *step, uint32_t state)
{
    for (uint32_t target = 0; starts_from(step, state) && target <= DEFINITION_NONE; target++)
        if (step->to[state] == DEFINITION_BIT(target))
            return target;
    return DEFINITION_UNKNOWN;
}

static bool find_request(const struct definition *definition, struct approval_policy *policy)
{
    const struct definition_step vote = definition_step(definition, policy->vote);

    for (uint32_t i = 0; vote.needs_approval && i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        const uint32_t target = target_from(&step, DEFINITION_NONE);
        if (target < DEFINITION_NONE && starts_from(&vote, target)) {
            policy->request = i;
            policy->pending = target;
            policy->approved = vote.only_target;
            return true;
        }
    }
    return false;
}

/* The step leaves `state` for one from which nothing can be approved or used any more. */
static bool ends_from(const struct definition *definition, const struct approval_policy *policy,
                      const struct definition_step *step, uint32_t state)
{
    const uint32_t target = target_from(step, state);

    if (step->needs_approval || target == DEFINITION_UNKNOWN || target == policy->pending ||
        target == policy->approved)
        return false;
    return target == DEFINITION_NONE ||
           (!starts_from(step, target) && !definition_state(definition, target).lapses_with_lease);
}

bool approval_policy_of(const struct definition *definition, struct approval_policy *ret_policy)
{
    const uint32_t n_steps = definition_n_steps(definition);
    struct approval_policy policy = {.use = DEFINITION_UNKNOWN, .withdraw = DEFINITION_UNKNOWN};

    while (policy.vote < n_steps && !find_request(definition, &policy))
        policy.vote++;
    if (policy.vote == n_steps || policy.approved >= DEFINITION_NONE)
        return false;
    uint32_t n_uses = 0;
    for (uint32_t i = 0; i < n_steps; i++) {
        const struct definition_step step = definition_step(definition, i);
        if (ends_from(definition, &policy, &step, policy.pending)) {
            policy.withdraw = step.is_creator_only ? i : policy.withdraw;
        } else if (!starts_from(&step, policy.pending) &&
                   ends_from(definition, &policy, &step, policy.approved)) {
            policy.use = i;
            n_uses++;
        }
    }
    if (n_uses > 1) /* one of them might mean "cancel" */
        policy.use = DEFINITION_UNKNOWN;
    *ret_policy = policy;
    return true;
}
