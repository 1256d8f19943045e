/* Finds the present holder of each key in the file. Members rotate their keys without editing the
 * file, so an unknown key may be a former one that the cluster has forgotten. A member's grants
 * therefore move to another key only with --lost or --stolen. */
#include "services/cli/consortium/plan_steps.h"

static bool is_main_grant_of(const struct held *branch, const char *member)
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
        if (charter_member(plan->charter, members->items[i]) == nullptr)
            return plan_refuse_option(plan, option, members->items[i],
                                      "the file has no such member");
        if (members != &plan->options->stolen &&
            plan_list_has(&plan->options->stolen, members->items[i]))
            return plan_refuse_option(plan, option, members->items[i],
                                      "give either --lost or --stolen for a member");
    }
    return true;
}

static bool check_member(struct plan *plan, const struct charter_member *member)
{
    const struct key holder = snapshot_holder(plan->snapshot, &member->key);
    const struct held *other = nullptr;

    if (key_is_zero(&member->key))
        return true;
    if (key_is_zero(&holder) || (is_replaced(plan, member->name) && !key_eq(&holder, &member->key)))
        return PLAN_REFUSE(
            plan, member->place,
            "this is a former key, which a rotation has replaced; ask %s for a new one",
            member->name);
    if (!key_eq(&holder, &member->key))
        plan_say(plan->warnings,
                 "%s has rotated its key, and the plan follows that; the file can now say %s",
                 member->name, key_hex(&holder).text);
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct held *branch = &plan->snapshot->branches[i];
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

static bool check_holder(struct plan *plan, const struct charter_grant *grant,
                         const struct key *holder)
{
    const char *place = grant->kind == GRANT_SEAT || grant->member[0] == 0
                            ? grant->place
                            : charter_member(plan->charter, grant->member)->place;

    if (key_is_zero(holder))
        return PLAN_REFUSE(plan, place,
                           "this is a former key, which a rotation has replaced; ask its holder "
                           "for the present one");
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct held *branch = &plan->snapshot->branches[i];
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
        const struct charter_grant *other = &plan->charter->grants[earlier - plan->holders];
        if (key_eq(earlier, holder) && other->member[0] != 0 && grant->member[0] != 0 &&
            !text_eq(other->member, grant->member))
            return PLAN_REFUSE(plan, place,
                               "after its rotations, this key is used twice, here and by %s",
                               other->member);
    }
    return true;
}

static const char *member_of_reader(const struct plan *plan, const struct charter_grant *reader,
                                    const struct key *holder)
{
    const struct charter *charter = plan->charter;

    for (uint32_t i = 0; i < charter->n_members; i++)
        if (key_eq(&charter->members[i].key, &reader->key))
            return charter->members[i].name;
    for (uint32_t i = 0; i < charter->n_grants; i++)
        if (charter->grants[i].member[0] != 0 && key_eq(&plan->holders[i], holder))
            return charter->grants[i].member;
    const char *member = snapshot_member(plan->snapshot, holder);
    return member[0] != 0 ? member : snapshot_member(plan->snapshot, &reader->key);
}

static bool has_grant(const struct snapshot *snapshot, const struct charter_grant *reader,
                      const struct key *holder)
{
    for (size_t i = 0; i < snapshot->n_branches; i++) {
        const struct held *branch = &snapshot->branches[i];
        if (branch->is_live && branch->member[0] == 0 && key_eq(&branch->subject, holder) &&
            terms_eq(&branch->terms, &reader->terms))
            return true;
    }
    return false;
}

/* Signers are told that such a key is outside all members, and it outlasts an expulsion. A reader
 * that has joined a member later gets only a warning, so that it cannot hold up other changes. */
static bool check_outside_reader(struct plan *plan, const struct charter_grant *reader,
                                 const struct key *holder)
{
    const char *member = member_of_reader(plan, reader, holder);

    if (member[0] == 0)
        return true;
    if (has_grant(plan->snapshot, reader, holder)) {
        plan_say(plan->warnings, "%s: the reader %s works for the member %s; remove it from `keys`",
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
    const struct charter *charter = plan->charter;
    bool is_good = check_listed(plan, "--lost", &plan->options->lost) &&
                   check_listed(plan, "--stolen", &plan->options->stolen);

    for (uint32_t i = 0; is_good && i < charter->n_members; i++)
        is_good = check_member(plan, &charter->members[i]);
    for (uint32_t i = 0; is_good && i < charter->n_grants; i++) {
        plan->holders[i] = snapshot_holder(plan->snapshot, &charter->grants[i].key);
        is_good = plan_keeps_revoked(plan, &charter->grants[i], &plan->holders[i]) ||
                  check_holder(plan, &charter->grants[i], &plan->holders[i]);
    }
    for (uint32_t i = 0; is_good && i < charter->n_grants; i++)
        if (charter->grants[i].kind == GRANT_READER && charter->grants[i].member[0] == 0)
            is_good = check_outside_reader(plan, &charter->grants[i], &plan->holders[i]);
    return is_good;
}
