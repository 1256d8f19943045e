/* The first step of a plan. It fills plan->holders with the current key for each grant of the
 * file, and checks that no key changes its member.
 *
 * Members rotate their keys without editing the file. If the file gives a member a key that the
 * cluster does not know, that may be a new key, or a former one that the cluster has forgotten.
 * The member's grants therefore move to such a key only with --lost or --stolen. */
#include "services/cli/ops/consortium/plan_steps.h"

/* True if the branch is one that goes to the member's own key, and not to one of its approvers. */
static bool is_for_own_key_of(const struct snapshot_capability *branch, const char *member)
{
    return text_eq(branch->member, member) && !terms_are_seat(&branch->terms);
}

static bool is_replaced(const struct plan *plan, const char *member)
{
    return plan_list_has(&plan->options->lost, member) ||
           plan_list_has(&plan->options->stolen, member);
}

/* Checks the members that --lost or --stolen names: each is in the file, and not in both
 * options. */
static bool check_option_members(struct plan *plan, const char *option,
                                 const struct plan_list *members)
{
    for (uint32_t i = 0; i < members->n; i++) {
        if (file_find_member(plan->file, members->items[i]) == nullptr)
            return plan_refuse_option(plan, option, members->items[i],
                                      "the file has no such member");
        if (members != &plan->options->stolen &&
            plan_list_has(&plan->options->stolen, members->items[i]))
            return plan_refuse_option(plan, option, members->items[i],
                                      "give either --lost or --stolen for a member");
    }
    return true;
}

/* Checks that the member's key in the file leads, through any rotations, to the key that holds the
 * member's live branches. A member without such branches, or one whose key is being replaced, may
 * have a different key. */
static bool check_member(struct plan *plan, const struct file_member *member)
{
    const struct key holder = snapshot_holder(plan->snapshot, &member->key);
    const struct snapshot_capability *other = nullptr;

    if (key_is_zero(&member->key))
        return true;
    /* A former key is refused if it leads to no current key, or if it is offered as the
     * replacement. */
    if (key_is_zero(&holder) || (is_replaced(plan, member->name) && !key_eq(&holder, &member->key)))
        return PLAN_REFUSE(
            plan, member->place,
            "this is a former key, which a rotation has replaced; ask %s for a new one",
            member->name);
    if (!key_eq(&holder, &member->key))
        plan_add_text(plan->warnings,
                      "%s has rotated its key, and the plan follows that; the file can now say %s",
                      member->name, key_hex(&holder).text);
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[i];
        if (!branch->is_live || !is_for_own_key_of(branch, member->name))
            continue;
        if (key_eq(&branch->subject, &holder))
            return true;
        other = branch;
    }
    if (other == nullptr || is_replaced(plan, member->name))
        return true;
    (void)PLAN_REFUSE(plan, member->place, "this is not the member's present key, which is %s",
                      key_hex(&other->subject).text);
    command_hint(&plan->error,
                 "if the file is out of date, write that key. To replace it, add --lost %s (its "
                 "workers and leases go on) or --stolen %s (they end)",
                 member->name, member->name);
    return false;
}

/* Checks the current key of one grant. `holder` points to the grant's element of plan->holders,
 * where the earlier elements are already filled in. */
static bool check_holder(struct plan *plan, const struct file_grant *grant,
                         const struct key *holder)
{
    const char *place = grant->kind == GRANT_SEAT || grant->member[0] == 0
                            ? grant->place
                            : file_find_member(plan->file, grant->member)->place;

    if (key_is_zero(holder))
        return PLAN_REFUSE(plan, place,
                           "this is a former key, which a rotation has replaced; ask its holder "
                           "for the present one");
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[i];
        if (!key_eq(&branch->subject, holder) || branch->member[0] == 0)
            continue;
        if (is_replaced(plan, branch->member) && !terms_are_seat(&branch->terms))
            return PLAN_REFUSE(plan, place,
                               "%s has or had this key, but --lost and --stolen need a new one; "
                               "leave the option out if the key is replaced already",
                               branch->member);
        /* A grant without a member must not go to a key of an expelled member. A member's grant
         * must not go to a key that holds a live branch of another member. */
        if (grant->member[0] == 0 ? plan_expels(plan, branch->member)
                                  : branch->is_live && !text_eq(branch->member, grant->member))
            return PLAN_REFUSE(plan, place,
                               "this key belongs to the member %s; a key cannot change its member, "
                               "and a member cannot be renamed",
                               branch->member);
    }
    /* Two keys that differ in the file may lead to the same current key. */
    for (const struct key *earlier = plan->holders; earlier < holder; earlier++) {
        const struct file_grant *other = &plan->file->grants[earlier - plan->holders];
        if (key_eq(earlier, holder) && other->member[0] != 0 && grant->member[0] != 0 &&
            !text_eq(other->member, grant->member))
            return PLAN_REFUSE(plan, place,
                               "after its rotations, this key is used twice, here and by %s",
                               other->member);
    }
    return true;
}

/* Returns the member that a reader's key belongs to, according to the file or else the cluster, or
 * "". */
static const char *member_of_reader(const struct plan *plan, const struct file_grant *reader,
                                    const struct key *holder)
{
    const struct consortium_file *file = plan->file;

    for (uint32_t i = 0; i < file->n_members; i++)
        if (key_eq(&file->members[i].key, &reader->key))
            return file->members[i].name;
    for (uint32_t i = 0; i < file->n_grants; i++)
        if (file->grants[i].member[0] != 0 && key_eq(&plan->holders[i], holder))
            return file->grants[i].member;
    const char *member = snapshot_member(plan->snapshot, holder);
    return member[0] != 0 ? member : snapshot_member(plan->snapshot, &reader->key);
}

/* True if the reader already holds this grant, as a live branch without a member. */
static bool has_grant(const struct snapshot *snapshot, const struct file_grant *reader,
                      const struct key *holder)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &snapshot->branches[i];
        if (branch->is_live && branch->member[0] == 0 && key_eq(&branch->subject, holder) &&
            terms_eq(&branch->terms, &reader->terms))
            return true;
    }
    return false;
}

/* Refuses a key in a reader's `keys` that belongs to a member. The signers would be told that it is
 * an outsider's, and its grant would survive the member's expulsion. If the reader already has the
 * grant and joined the member later, the plan only warns, so that the reader cannot block other
 * changes. */
static bool check_outside_reader(struct plan *plan, const struct file_grant *reader,
                                 const struct key *holder)
{
    const char *member = member_of_reader(plan, reader, holder);

    if (member[0] == 0)
        return true;
    if (has_grant(plan->snapshot, reader, holder)) {
        plan_add_text(plan->warnings,
                      "%s: the reader %s works for the member %s; remove it from `keys`",
                      reader->place, key_hex(holder).text, member);
        return true;
    }
    (void)PLAN_REFUSE(plan, reader->place,
                      "this key belongs to the member %s, and a reader's `keys` are for outsiders",
                      member);
    command_hint(&plan->error, "to let that member read, write `members: [%s]`", member);
    return false;
}

bool plan_keys(struct plan *plan)
{
    const struct consortium_file *file = plan->file;
    bool is_good = check_option_members(plan, "--lost", &plan->options->lost) &&
                   check_option_members(plan, "--stolen", &plan->options->stolen);

    for (uint32_t i = 0; is_good && i < file->n_members; i++)
        is_good = check_member(plan, &file->members[i]);
    for (uint32_t i = 0; is_good && i < file->n_grants; i++) {
        plan->holders[i] = snapshot_holder(plan->snapshot, &file->grants[i].key);
        is_good = plan_keeps_revoked(plan, &file->grants[i], &plan->holders[i]) ||
                  check_holder(plan, &file->grants[i], &plan->holders[i]);
    }
    for (uint32_t i = 0; is_good && i < file->n_grants; i++)
        if (file->grants[i].kind == GRANT_READER && file->grants[i].member[0] == 0)
            is_good = check_outside_reader(plan, &file->grants[i], &plan->holders[i]);
    return is_good;
}
