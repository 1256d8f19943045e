/* The step of a plan that warns if the cluster cannot keep the promises of the file's quotas.
 *
 * In a joint namespace a quota is also a *promise*: the cluster reserves the unused part of it
 * for the member. The reservations come out of the cluster's *limits* (limit.h), such as the
 * total number of leases. All promises together may take half of each limit. */
#include "common/pure/governance/quota_promise.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* Returns how much of the limit a grant with these terms reserves. Each actor that the member may
 * add also needs a capability. The two limits on objects get the same figure, `cells`: storage is
 * counted in cells of 256 bytes, and each object takes at least one. */
static uint64_t promise_of(const struct terms *terms, enum limit limit)
{
    /* The expiry has no effect on a promise, so it is passed as 0 (never). */
    const struct capability_terms converted = forecast_terms(terms, 0);
    const struct quota_promise promise = quota_promise_of(&converted);

    if (limit == LIMIT_leases_max)
        return promise.leases;
    return limit == LIMIT_actors_max || limit == LIMIT_capabilities_max ? promise.actors
                                                                        : promise.cells;
}

static uint64_t promised_by_file(const struct consortium_file *file, enum limit limit)
{
    uint64_t n = 0;

    for (uint32_t i = 0; i < file->n_grants; i++)
        n += promise_of(&file->grants[i].terms, limit);
    return n;
}

/* Returns what the namespace's live branches reserve before the plan. That is nothing if the
 * namespace is not yet joint. */
static uint64_t promised_now(const struct snapshot *snapshot, enum limit limit)
{
    uint64_t n = 0;

    for (size_t i = 0; snapshot->is_joint && i < snapshot->n_branches; i++)
        n += snapshot->branches[i].is_live ? promise_of(&snapshot->branches[i].terms, limit) : 0;
    return n;
}

struct remedy {
    char text[128];
};

/* Returns the advice for a warning. It offers to raise the limit to `needed` if the rules allow so
 * high a value. */
static struct remedy remedy_for(const struct plan *plan, enum limit limit, uint64_t needed)
{
    struct remedy remedy = {"lower the quotas"};

    if (needed <= limit_highest(limit, plan->snapshot->rules))
        advice_write(remedy.text, sizeof(remedy.text),
                     "lower the quotas, or run: apm2 governance set-parameter %s=%llu",
                     limit_info(limit)->name, (unsigned long long)needed);
    return remedy;
}

/* Warns if, after the plan, the promises would exceed half of the limit, or their unused part would
 * exceed the free room. The snapshot's figures are for the whole cluster, so this namespace's
 * present promises are subtracted and the file's are added. */
static void warn_of_limit(struct plan *plan, enum limit limit)
{
    const struct snapshot_limit *figures = &plan->snapshot->limits[limit];
    const uint64_t n_by_file = promised_by_file(plan->file, limit);
    const uint64_t n_by_branches = promised_now(plan->snapshot, limit);
    const uint64_t n_elsewhere = minus_u64(figures->n_promised, n_by_branches);
    /* The snapshot does not say how much of a new quota is in use already, so all that the file
     * adds counts as unused. */
    const uint64_t n_unused = minus_u64(figures->n_unused + n_by_file, n_by_branches);
    /* The reported use of capabilities_max includes ended capabilities, which the cluster drops
     * when it needs their room. The use of actors_max counts a place for each live capability, so
     * it stands in for that figure. */
    const uint64_t n_used =
        plan->snapshot->limits[limit == LIMIT_capabilities_max ? LIMIT_actors_max : limit].n_used;
    const struct limit_info *info = limit_info(limit);

    /* A value of 0 means that the cluster's rules do not have this limit yet. */
    if (n_by_file == 0 || figures->value == 0)
        return;
    if (n_by_file + n_elsewhere > quota_promise_room(figures->value))
        plan_add_text(
            plan->warnings,
            "the quotas exceed the room: %s add up to %llu %s, but only half of %s=%llu can "
            "be reserved, so no member's %s are guaranteed; %s",
            n_elsewhere > 0 ? "with those of other namespaces they" : "they",
            (unsigned long long)n_by_file + n_elsewhere, info->what, info->name,
            (unsigned long long)figures->value, info->what,
            remedy_for(plan, limit, 2 * (n_by_file + n_elsewhere)).text);
    else if (n_used + n_unused > figures->value)
        plan_add_text(
            plan->warnings,
            "the quotas exceed the free room: they leave up to %llu %s unused, but only %llu "
            "are free; free some, %s",
            (unsigned long long)n_unused, info->what,
            (unsigned long long)minus_u64(figures->value, n_used),
            remedy_for(plan, limit, n_used + n_unused).text);
}

void plan_promises(struct plan *plan)
{
    for (enum limit limit = 0; limit < LIMITS; limit++)
        warn_of_limit(plan, limit);
}
