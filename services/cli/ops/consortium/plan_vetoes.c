/* The part of plan_warnings that finds policies in which one member in effect has a veto,
 * because the other approvers are too few to approve a request.
 *
 * A set of approvers is a bit mask, in which bit k stands for policy.keys[k]. */
#include "services/cli/ops/consortium/plan_steps.h"

static bool is_of_policy(const struct file_grant *grant, enum grant_kind kind,
                         const struct file_type *type)
{
    return grant->kind == kind && text_eq(grant->terms.prefix, type->prefix);
}

/* Returns the set of the policy's approvers that the file lists under this member. */
static uint32_t keys_of(const struct consortium_file *file, const struct file_type *type,
                        const char *member)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < file->n_grants; i++) {
        const struct file_grant *seat = &file->grants[i];
        if (!is_of_policy(seat, GRANT_SEAT, type) || !text_eq(seat->member, member))
            continue;
        for (uint32_t k = 0; k < type->policy.n; k++)
            bits |= (uint32_t)key_eq(&type->policy.keys[k], &seat->key) << k;
    }
    return bits;
}

/* True if the approvers outside the set `absent` can give the votes that the policy needs. */
static bool others_suffice(const struct policy_form *policy, uint32_t absent)
{
    uint32_t n_votes = 0;

    /* With groups, each member has one vote. Its keys are adjacent and are absent together, so only
     * its first key is counted. */
    for (uint32_t k = 0; k < policy->n; k++)
        n_votes +=
            (absent >> k & 1) == 0 && (k == 0 || !policy_form_has_groups(policy) ||
                                       !joint_name_eq(&policy->groups[k], &policy->groups[k - 1]));
    return n_votes >= policy->need;
}

/* Returns the first member without whose approvers no request can pass, or nullptr. The approvers
 * in the set `barred` cannot vote at all. A member that has all of the policy's approvers is
 * ignored, because such a policy is meant to be that member's alone. */
static const char *find_needed_member(const struct consortium_file *file,
                                      const struct file_type *type, uint32_t barred)
{
    for (uint32_t i = 0; i < file->n_grants; i++) {
        const struct file_grant *seat = &file->grants[i];
        if (!is_of_policy(seat, GRANT_SEAT, type) || seat->member[0] == 0)
            continue;
        const uint32_t own = keys_of(file, type, seat->member);
        if (count_bits(own) < type->policy.n && !others_suffice(&type->policy, own | barred))
            return seat->member;
    }
    return nullptr;
}

/* With `own_member: false`, a member's approvers cannot vote on its requests. This warns of each
 * requester for which too few votes remain. It also warns of the first requester that then depends
 * on one other member, unless warn_of_policy has reported a veto already. */
static void warn_of_exclusions(struct plan *plan, const struct file_type *type)
{
    const struct consortium_file *file = plan->file;
    bool has_warned = false;

    for (uint32_t i = 0; i < file->n_grants; i++) {
        const struct file_grant *requester = &file->grants[i];
        if (!is_of_policy(requester, GRANT_REQUESTER, type))
            continue;
        const uint32_t barred = keys_of(file, type, requester->member);
        if (!others_suffice(&type->policy, barred)) {
            plan_add_text(
                plan->warnings,
                "%s: no request of %s can be approved, because `own_member: false` leaves "
                "fewer than %u votes",
                type->place, requester->member, type->policy.need);
        } else if (barred != 0 && !has_warned && find_needed_member(file, type, 0) == nullptr &&
                   find_needed_member(file, type, barred) != nullptr) {
            plan_add_text(
                plan->warnings,
                "%s: a request of %s needs the yes of %s, which therefore has a veto; lower "
                "`need`, or add approvers",
                type->place, requester->member, find_needed_member(file, type, barred));
            has_warned = true;
        }
    }
}

static void warn_of_policy(struct plan *plan, const struct file_type *type)
{
    const char *needed = find_needed_member(plan->file, type, 0);

    if (needed != nullptr)
        plan_add_text(
            plan->warnings,
            "%s: every request needs the yes of %s, which therefore has a veto; unless that "
            "is intended, lower `need` or add approvers",
            type->place, needed);
    if (type->policy.bars_own_member)
        warn_of_exclusions(plan, type);
}

void plan_warn_of_vetoes(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->file->n_types; i++)
        if (plan->file->types[i].definition == nullptr)
            warn_of_policy(plan, &plan->file->types[i]);
}
