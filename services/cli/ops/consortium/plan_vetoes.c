/* The step of a plan that warns about policies in which one member has a veto, because no request
 * can be approved without it. */
#include "services/cli/ops/consortium/plan_steps.h"

static bool is_of_policy(const struct file_grant *grant, enum grant_kind kind,
                         const struct file_type *type)
{
    return grant->kind == kind && text_eq(grant->terms.prefix, type->prefix);
}

/* Returns a bit for each of the policy's keys that the file lists under this member. */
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

/* True if the approvers can approve a request without those whose bits are in `absent`. */
static bool others_suffice(const struct policy_form *policy, uint32_t absent)
{
    uint32_t n_votes = 0;

    /* The keys of a group are adjacent, so its first key stands for it. */
    for (uint32_t k = 0; k < policy->n; k++)
        n_votes +=
            (absent >> k & 1) == 0 && (k == 0 || !policy_form_has_groups(policy) ||
                                       !joint_name_eq(&policy->groups[k], &policy->groups[k - 1]));
    return n_votes >= policy->need;
}

/* Returns the first member without which no request passes if the approvers in `barred` cannot
 * vote, or nullptr. A member that has all approvers is ignored, because the policy is meant to be
 * its own. */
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

/* With `own_member: false`, too few approvers may remain for a member's own requests. */
static void warn_of_exclusions(struct plan *plan, const struct file_type *type)
{
    const struct consortium_file *file = plan->file;
    bool has_warned = false;

    for (uint32_t i = 0; i < file->n_grants; i++) {
        const struct file_grant *asker = &file->grants[i];
        if (!is_of_policy(asker, GRANT_REQUESTER, type))
            continue;
        const uint32_t barred = keys_of(file, type, asker->member);
        if (!others_suffice(&type->policy, barred)) {
            plan_add_text(
                plan->warnings,
                "%s: no request of %s can be approved, because `own_member: false` leaves "
                "fewer than %u votes",
                type->place, asker->member, type->policy.need);
        } else if (barred != 0 && !has_warned && find_needed_member(file, type, 0) == nullptr &&
                   find_needed_member(file, type, barred) != nullptr) {
            plan_add_text(
                plan->warnings,
                "%s: a request of %s needs the yes of %s, which therefore has a veto; lower "
                "`need`, or add approvers",
                type->place, asker->member, find_needed_member(file, type, barred));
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
