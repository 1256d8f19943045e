/* The first step of a plan. It finds the current key for each key in the file, and checks whose it
 * is. Members rotate their keys without editing the file, so an unknown key may be a former one
 * that the cluster has forgotten. A member's grants therefore move to it only with --lost or
 * --stolen. */
#include "services/cli/ops/consortium/plan_steps.h"

static bool is_main_grant_of(const struct snapshot_capability *branch, const char *member)
{
    return text_eq(branch->member, member) && !terms_are_seat(&branch->terms);
}

static bool is_replaced(const struct plan *plan, const char *member)
{
    return plan_list_has(&plan->options->lost, member) ||
           plan_list_has(&plan->options->stolen, member);
}

static bool check_listed(struct plan *plan, const char *option, const struct plan_list *members)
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

static bool check_member(struct plan *plan, const struct file_member *member)
{
    const struct key holder = snapshot_holder(plan->snapshot, &member->key);
    const struct snapshot_capability *other = nullptr;

    if (key_is_zero(&member->key))
        return true;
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
        if (!branch->is_live || !is_main_grant_of(branch, member->name))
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
        if (grant->member[0] == 0 ? plan_expels(plan, branch->member)
                                  : branch->is_live && !text_eq(branch->member, grant->member))
            return PLAN_REFUSE(plan, place,
                               "this key belongs to the member %s; a key cannot change its member, "
                               "and a member cannot be renamed",
                               branch->member);
    }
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

/* Refuses a reader's key that belongs to a member, because the signers are told that it is an
 * outsider's, and its grant would survive an expulsion. A reader that has joined a member after its
 * grant only causes a warning, so that it cannot block other changes. */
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
    bool is_good = check_listed(plan, "--lost", &plan->options->lost) &&
                   check_listed(plan, "--stolen", &plan->options->stolen);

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
