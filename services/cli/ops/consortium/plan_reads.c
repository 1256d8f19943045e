/* The step of a plan that deals with the right to read. Under version 6 of the rules, a
 * namespace may still let every key read everything; the plan then adds an act that limits each
 * key to its prefixes. The step also warns of readers that see private prefixes, of members that
 * can read nothing, and of a partial snapshot. */
#include "services/cli/ops/consortium/plan_steps.h"

static void warn_of_reader(struct plan *plan, const struct file_grant *reader)
{
    const struct consortium_file *file = plan->file;

    for (const struct file_grant *grant = file->grants; grant < file->grants + file->n_grants;
         grant++)
        if (grant->kind == GRANT_PRIVATE && !key_eq(&grant->key, &reader->key) &&
            prefixes_overlap(grant->terms.prefix, reader->terms.prefix))
            plan_add_text(plan->warnings, "%s: these readers can read below the prefixes of %s",
                          reader->place, grant->place);
}

static void warn_of_member_without_grant(struct plan *plan, const struct file_member *member)
{
    for (uint32_t i = 0; i < plan->file->n_grants; i++)
        if (key_eq(&plan->file->grants[i].key, &member->key))
            return;
    plan_add_text(
        plan->warnings,
        "%s gets no grant, so its key can neither act nor read; to let it read everything, "
        "add `readers: [{all: true, members: [%s]}]`",
        member->name, member->name);
}

void plan_reads(struct plan *plan)
{
    const struct consortium_file *file = plan->file;

    if (!plan->snapshot->reads_by_prefix)
        acts_add(&plan->acts, EVENT_ReadsChosen, &(union event_payload){.ReadsChosen = {true}});
    for (uint32_t i = 0; i < file->n_grants; i++)
        if (file->grants[i].kind == GRANT_READER)
            warn_of_reader(plan, &file->grants[i]);
    for (uint32_t i = 0; i < file->n_members; i++)
        if (!key_is_zero(&file->members[i].key))
            warn_of_member_without_grant(plan, &file->members[i]);
    if (plan->snapshot->is_partial && plan->acts.n > 0)
        plan_add_text(plan->warnings,
                      "this key cannot read the other members' workers and private "
                      "names, so the plan's lists lack them; to see all, " PLAN_FULL_VIEW_HINT);
}
