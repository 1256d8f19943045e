/* Warns about the policies of a file in which no request passes without one member. */
#include "services/cli/consortium/plan_steps.h"

static bool is_of_policy(const struct charter_grant *grant, enum grant_kind kind,
                         const struct charter_type *type)
{
    return grant->kind == kind && text_eq(grant->terms.prefix, type->prefix);
}

/* A bit for each of the policy's keys that the file lists under the member. */
static uint32_t keys_of(const struct charter *charter, const struct charter_type *type,
                        const char *member)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < charter->n_grants; i++) {
        const struct charter_grant *seat = &charter->grants[i];
        if (!is_of_policy(seat, GRANT_SEAT, type) || !text_eq(seat->member, member))
            continue;
        for (uint32_t k = 0; k < type->policy.n; k++)
            bits |= (uint32_t)key_eq(&type->policy.keys[k], &seat->key) << k;
    }
    return bits;
}

/* Can the approvers other than `absent` approve a request? */
static bool others_suffice(const struct policy_form *policy, uint32_t absent)
{
    uint32_t n_votes = 0;

    /* The keys of a group stand together. */
    for (uint32_t k = 0; k < policy->n; k++)
        n_votes +=
            (absent >> k & 1) == 0 && (k == 0 || !policy_form_has_groups(policy) ||
                                       !joint_name_eq(&policy->groups[k], &policy->groups[k - 1]));
    return n_votes >= policy->need;
}

/* The first member without whose approvers, and those in `barred`, no request passes. nullptr:
 * there is none, or it has all the approvers, so that the policy is meant to be its decision. */
static const char *find_needed_member(const struct charter *charter,
                                      const struct charter_type *type, uint32_t barred)
{
    for (uint32_t i = 0; i < charter->n_grants; i++) {
        const struct charter_grant *seat = &charter->grants[i];
        if (!is_of_policy(seat, GRANT_SEAT, type) || seat->member[0] == 0)
            continue;
        const uint32_t own = keys_of(charter, type, seat->member);
        if (count_bits(own) < type->policy.n && !others_suffice(&type->policy, own | barred))
            return seat->member;
    }
    return nullptr;
}

/* Without the requester's own votes, the remaining approvers may be too few. */
static void warn_of_exclusions(struct plan *plan, const struct charter_type *type)
{
    const struct charter *charter = plan->charter;
    bool has_warned = false;

    for (uint32_t i = 0; i < charter->n_grants; i++) {
        const struct charter_grant *asker = &charter->grants[i];
        if (!is_of_policy(asker, GRANT_REQUESTER, type))
            continue;
        const uint32_t barred = keys_of(charter, type, asker->member);
        if (!others_suffice(&type->policy, barred)) {
            plan_say(plan->warnings,
                     "%s: no request of %s can be approved, because `own_member: false` leaves "
                     "fewer than %u votes",
                     type->place, asker->member, type->policy.need);
        } else if (barred != 0 && !has_warned && find_needed_member(charter, type, 0) == nullptr &&
                   find_needed_member(charter, type, barred) != nullptr) {
            plan_say(plan->warnings,
                     "%s: a request of %s needs the yes of %s, which therefore has a veto; lower "
                     "`need`, or add approvers",
                     type->place, asker->member, find_needed_member(charter, type, barred));
            has_warned = true;
        }
    }
}

static void warn_of_policy(struct plan *plan, const struct charter_type *type)
{
    const char *needed = find_needed_member(plan->charter, type, 0);

    if (needed != nullptr)
        plan_say(plan->warnings,
                 "%s: every request needs the yes of %s, which therefore has a veto; unless that "
                 "is intended, lower `need` or add approvers",
                 type->place, needed);
    if (type->policy.bars_own_member)
        warn_of_exclusions(plan, type);
}

void plan_warn_of_vetoes(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->charter->n_types; i++)
        if (plan->charter->types[i].definition == nullptr)
            warn_of_policy(plan, &plan->charter->types[i]);
}
