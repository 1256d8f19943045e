/* The step of a plan that adds up the file's quotas, and warns if the cluster cannot reserve that
 * much room. */
#include "common/pure/governance/quota_promise.h"
#include "services/cli/ops/consortium/plan_steps.h"

static uint64_t promise_of(const struct terms *terms, enum limit limit)
{
    const struct capability_terms whole = forecast_terms(terms, 0);
    const struct quota_promise promise = quota_promise_of(&whole);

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

static struct remedy remedy_for(const struct plan *plan, enum limit limit, uint64_t needed)
{
    struct remedy remedy = {"lower the quotas"};

    if (needed <= limit_highest(limit, plan->snapshot->rules))
        advice_write(remedy.text, sizeof(remedy.text),
                     "lower the quotas, or run: apm2 governance set-parameter %s=%llu",
                     limit_info(limit)->name, (unsigned long long)needed);
    return remedy;
}

/* The snapshot does not say what a grant uses before it has a quota, so all new quotas count as
 * unused. For capabilities_max the use of actors_max is taken, because its own includes ended
 * capabilities, which make way for new ones. */
static void warn_of_limit(struct plan *plan, enum limit limit)
{
    const struct snapshot_limit *state = &plan->snapshot->limits[limit];
    const uint64_t n_wanted = promised_by_file(plan->file, limit);
    const uint64_t n_now = promised_now(plan->snapshot, limit);
    const uint64_t n_elsewhere = minus_u64(state->n_promised, n_now);
    const uint64_t n_unused = minus_u64(state->n_unused + n_wanted, n_now);
    const uint64_t n_used =
        plan->snapshot->limits[limit == LIMIT_capabilities_max ? LIMIT_actors_max : limit].n_used;
    const struct limit_info *info = limit_info(limit);

    if (n_wanted == 0 || state->value == 0)
        return;
    if (n_wanted + n_elsewhere > quota_promise_room(state->value))
        plan_add_text(
            plan->warnings,
            "the quotas exceed the room: %s add up to %llu %s, but only half of %s=%llu can "
            "be reserved, so no member's %s are guaranteed; %s",
            n_elsewhere > 0 ? "with those of other namespaces they" : "they",
            (unsigned long long)n_wanted + n_elsewhere, info->what, info->name,
            (unsigned long long)state->value, info->what,
            remedy_for(plan, limit, 2 * (n_wanted + n_elsewhere)).text);
    else if (n_used + n_unused > state->value)
        plan_add_text(
            plan->warnings,
            "the quotas exceed the free room: they leave up to %llu %s unused, but only %llu "
            "are free; free some, %s",
            (unsigned long long)n_unused, info->what,
            (unsigned long long)minus_u64(state->value, n_used),
            remedy_for(plan, limit, n_used + n_unused).text);
}

void plan_promises(struct plan *plan)
{
    for (enum limit limit = 0; limit < LIMITS; limit++)
        warn_of_limit(plan, limit);
}
