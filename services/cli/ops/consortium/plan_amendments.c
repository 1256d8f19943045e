/* Amends the branches that plan_grants.c keeps, so that their terms are those in the file.
 *
 * Narrowing a capability also narrows its descendants. An amendment pays for that work in
 * advance, in units of a block's cost (cost.h), by stating `descendants_max`. If a narrowed
 * branch has more descendants than that when the act is executed, they all end. */
#include "common/pure/event/cost.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* True if the amendment would set rights, a prefix or a ttl limit. The signers see only the new
 * values and cannot tell whether these narrow the branch. So every such act pays for descendants,
 * even if it in fact widens the branch. */
static bool could_narrow(const struct snapshot_capability *branch, const struct terms *wanted)
{
    return !text_eq(branch->terms.rights, wanted->rights) ||
           (wanted->lease_ttl_max_ms != 0 &&
            branch->terms.lease_ttl_max_ms != wanted->lease_ttl_max_ms) ||
           (wanted->prefix[0] != 0 && !text_eq(branch->terms.prefix, wanted->prefix));
}

/* True if the branch really loses something. The file's grants never expire, hence the 0. */
static bool narrows(const struct snapshot_capability *branch, const struct terms *wanted)
{
    const struct capability_terms before = forecast_terms(&branch->terms, branch->expires_ms);
    const struct capability_terms after = forecast_terms(wanted, 0);

    return !capability_terms_cover(&after, &before);
}

/* In an amendment, zero or empty means "unchanged". To remove a limit, the amendment lists the name
 * of its field in `reset`, which this function does. */
static void reset(struct payload_CapabilityAmended *amendment, const char *term)
{
    amendment->reset.items[amendment->reset.n++] = log_text(term);
}

/* Adds the act and records it in the forecast. The act names only the terms that change, so that
 * the signers see just those. */
static void amend(struct plan *plan, const struct snapshot_capability *branch,
                  const struct terms *wanted, uint64_t descendants_max)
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

/* Members keep delegating while the plan is being signed, so each amendment pays for more
 * descendants than exist now. The amendments that could narrow divide a third of a block's cost
 * equally. One that does narrow pays for at least a quarter more descendants than the branch
 * has. */
void plan_amendments(struct plan *plan, const struct snapshot_capability *const *served_by)
{
    const struct consortium_file *file = plan->file;
    const uint64_t block_cost_max = plan->snapshot->block_cost_max;
    uint64_t n_narrowings = 0;

    for (uint32_t i = 0; i < file->n_grants; i++)
        n_narrowings +=
            served_by[i] != nullptr && could_narrow(served_by[i], &file->grants[i].terms);
    const uint64_t equal_share = block_cost_max / 3 / COST_OF_DESCENDANT / max_u64(n_narrowings, 1);
    for (uint32_t i = 0; i < file->n_grants; i++) {
        const struct snapshot_capability *branch = served_by[i];
        const struct terms *wanted = &file->grants[i].terms;
        if (branch == nullptr || (branch->expires_ms == 0 && terms_eq(&branch->terms, wanted)))
            continue;
        const uint64_t n_needed = narrows(branch, wanted) ? branch->n_below : 0;
        const uint64_t n_paid = forecast_descendants_max(
            0, max_u64(equal_share, n_needed + n_needed / 4), block_cost_max);
        /* If no amendment can pay for the present descendants, they end anyway, so it pays for
         * none. */
        amend(plan, branch, wanted,
              could_narrow(branch, wanted) && n_paid >= n_needed ? n_paid : 0);
    }
}
