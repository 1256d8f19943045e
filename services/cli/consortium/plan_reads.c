/* Puts the file's choice of reads in force, and says who could read more or less than the file
 * suggests. */
#include "services/cli/consortium/plan_steps.h"

#include "common/pure/governance/parameter.h"
#include "common/pure/governance/rules.h"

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

static void warn_of_grants(struct plan *plan, bool is_by_prefix)
{
    const struct charter *charter = plan->charter;

    for (const struct charter_grant *grant = charter->grants;
         grant < charter->grants + charter->n_grants; grant++) {
        if (grant->kind == GRANT_READER && is_by_prefix)
            warn_of_reader(plan, grant);
        else if (grant->kind == GRANT_READER && grant->terms.prefix[0] != 0)
            plan_say(plan->warnings, "readers can read beyond their prefixes; add `reads: prefix`");
        else if (grant->kind == GRANT_PRIVATE && !is_by_prefix)
            plan_say(plan->warnings, "every key of every member can read the private prefixes; add "
                                     "`reads: prefix` to have the validators refuse that");
    }
}

static void warn_of_idle_member(struct plan *plan, const struct charter_member *member)
{
    for (uint32_t i = 0; i < plan->charter->n_grants; i++)
        if (key_eq(&plan->charter->grants[i].key, &member->key))
            return;
    plan_say(plan->warnings,
             "%s gets no grant, so its key can neither act nor read; to let it read everything, "
             "add `readers: [{prefix: \"\", members: [%s]}]`",
             member->name, member->name);
}

bool plan_reads(struct plan *plan)
{
    const struct charter *charter = plan->charter;
    const bool was_by_prefix = plan->snapshot->reads_by_prefix;
    const bool is_by_prefix =
        charter->reads != nullptr ? text_eq(charter->reads, READS_BY_PREFIX) : was_by_prefix;

    if (is_by_prefix && plan->snapshot->rules < RULES_PREFIX_READS) {
        (void)PLAN_REFUSE(plan, "reads", "reads by prefix need version %u of the rules",
                          RULES_PREFIX_READS);
        command_hint(&plan->error, PLAN_RULES_HINT);
        return false;
    }
    if (is_by_prefix != was_by_prefix)
        acts_add(&plan->acts, EVENT_ReadsChosen,
                 &(union event_payload){.ReadsChosen = {is_by_prefix}});
    warn_of_grants(plan, is_by_prefix);
    for (uint32_t i = 0; i < charter->n_members; i++)
        if (!key_is_zero(&charter->members[i].key))
            warn_of_idle_member(plan, &charter->members[i]);
    if (plan->snapshot->is_partial && plan->acts.n > 0)
        plan_say(plan->warnings,
                 "this key cannot read the other members' workers and private "
                 "names, so the plan's lists lack them; to see all, " PLAN_SIGHT_HINT);
    return true;
}
