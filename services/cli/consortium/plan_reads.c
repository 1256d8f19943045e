/* Closes a namespace that rules 6 leave open, and says who could read more or less than the
 * file suggests. */
#include "services/cli/consortium/plan_steps.h"

static void warn_of_reader(struct plan *plan, const struct charter_grant *reader)
{
    const struct charter *charter = plan->charter;

    for (const struct charter_grant *grant = charter->grants;
         grant < charter->grants + charter->n_grants; grant++)
        if (grant->kind == GRANT_PRIVATE && !key_eq(&grant->key, &reader->key) &&
            prefixes_overlap(grant->terms.prefix, reader->terms.prefix))
            plan_say(plan->warnings, "%s: these readers can read below the prefixes of %s",
                     reader->place, grant->place);
}

static void warn_of_idle_member(struct plan *plan, const struct charter_member *member)
{
    for (uint32_t i = 0; i < plan->charter->n_grants; i++)
        if (key_eq(&plan->charter->grants[i].key, &member->key))
            return;
    plan_say(plan->warnings,
             "%s gets no grant, so its key can neither act nor read; to let it read everything, "
             "add `readers: [{all: true, members: [%s]}]`",
             member->name, member->name);
}

void plan_reads(struct plan *plan)
{
    const struct charter *charter = plan->charter;

    if (!plan->snapshot->reads_by_prefix)
        acts_add(&plan->acts, EVENT_ReadsChosen, &(union event_payload){.ReadsChosen = {true}});
    for (uint32_t i = 0; i < charter->n_grants; i++)
        if (charter->grants[i].kind == GRANT_READER)
            warn_of_reader(plan, &charter->grants[i]);
    for (uint32_t i = 0; i < charter->n_members; i++)
        if (!key_is_zero(&charter->members[i].key))
            warn_of_idle_member(plan, &charter->members[i]);
    if (plan->snapshot->is_partial && plan->acts.n > 0)
        plan_say(plan->warnings,
                 "this key cannot read the other members' workers and private "
                 "names, so the plan's lists lack them; to see all, " PLAN_SIGHT_HINT);
}
