/* Gives the branches that a plan keeps the terms of their grants in the file. */
#include "common/pure/event/cost.h"
#include "services/cli/consortium/plan_steps.h"

/* Signers do not see the old terms. So an act that could narrow a grant always pays for its
 * descendants, even if it only widens it. */
static bool could_narrow(const struct held *branch, const struct terms *wanted)
{
    return !text_eq(branch->terms.rights, wanted->rights) ||
           (wanted->lease_ttl_max_ms != 0 &&
            branch->terms.lease_ttl_max_ms != wanted->lease_ttl_max_ms) ||
           (wanted->prefix[0] != 0 && !text_eq(branch->terms.prefix, wanted->prefix));
}

static bool narrows(const struct held *branch, const struct terms *wanted)
{
    const struct capability_terms before = forecast_terms(&branch->terms, branch->expires_ms);
    const struct capability_terms after = forecast_terms(wanted, 0);

    return !capability_terms_cover(&after, &before);
}

static void reset(struct payload_CapabilityAmended *amendment, const char *term)
{
    amendment->reset.items[amendment->reset.n++] = log_text(term);
}

/* The act names only the terms that change, so that is what the signers see. */
static void amend(struct plan *plan, const struct held *branch, const struct terms *wanted,
                  uint64_t descendants_max)
{
    const struct terms *before = &branch->terms;
    struct payload_CapabilityAmended amendment = {.capability_id = log_text(branch->id),
                                                  .descendants_max = descendants_max};
    const struct capability_terms after = forecast_terms(wanted, 0);

    if (!text_eq(before->rights, wanted->rights))
        amendment.rights = terms_list_rights(wanted);
    if (!text_eq(before->prefix, wanted->prefix))
        amendment.resource_prefix = after.prefix;
    if (before->leases_max != wanted->leases_max)
        amendment.leases_max = wanted->leases_max;
    if (before->actors_max != wanted->actors_max)
        amendment.actors_max = wanted->actors_max;
    if (before->lease_ttl_max_ms != wanted->lease_ttl_max_ms)
        amendment.lease_ttl_max_ms = wanted->lease_ttl_max_ms;
    if (before->lease_ttl_max_ms != 0 && wanted->lease_ttl_max_ms == 0)
        reset(&amendment, "lease_ttl_max_ms");
    if (before->prefix[0] != 0 && wanted->prefix[0] == 0)
        reset(&amendment, "resource_prefix");
    if (branch->expires_ms != 0)
        reset(&amendment, "expires_at_ms");
    if (before->leases_max != 0 && wanted->leases_max == 0)
        reset(&amendment, "leases_max");
    if (before->actors_max != 0 && wanted->actors_max == 0)
        reset(&amendment, "actors_max");
    acts_add(&plan->acts, EVENT_CapabilityAmended,
             &(union event_payload){.CapabilityAmended = amendment});
    forecast_amend(&plan->forecast, branch, &after, descendants_max);
}

/* Members go on delegating while the plan is signed, so each narrowing pays for more descendants
 * than there are. Together they take a third of a block for that, and more only if they need it. */
void plan_amendments(struct plan *plan, const struct held *const *served_by)
{
    const struct charter *charter = plan->charter;
    const uint64_t block_cost_max = plan->snapshot->block_cost_max;
    uint64_t n_narrowings = 0;

    for (uint32_t i = 0; i < charter->n_grants; i++)
        n_narrowings +=
            served_by[i] != nullptr && could_narrow(served_by[i], &charter->grants[i].terms);
    const uint64_t share = block_cost_max / 3 / COST_OF_DESCENDANT / max_u64(n_narrowings, 1);
    for (uint32_t i = 0; i < charter->n_grants; i++) {
        const struct held *branch = served_by[i];
        const struct terms *wanted = &charter->grants[i].terms;
        if (branch == nullptr || (branch->expires_ms == 0 && terms_eq(&branch->terms, wanted)))
            continue;
        const uint64_t needed = narrows(branch, wanted) ? branch->n_below : 0;
        const uint64_t paid =
            forecast_descendants_max(0, max_u64(share, needed + needed / 4), block_cost_max);
        amend(plan, branch, wanted, could_narrow(branch, wanted) && paid >= needed ? paid : 0);
    }
}
