/* Runs the steps of a plan in their order, and has the functions that they share. Two small
 * steps are here too: plan_leases decides which leases end, and check_reinstatements refuses to
 * give rights back to a revoked key. */
#include "services/cli/ops/consortium/plan.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/cli/ops/consortium/plan_steps.h"

/* A revocation can end all leases of a capability at once. Every other lease needs an act of its
 * own, and one plan has at most this many of those, apart from --end-lease. */
constexpr unsigned SINGLE_LEASES_ENDED_MAX = 500;

void plan_add_text(json_t *set, const char *format, ...)
{
    char text[1024];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    (void)json_object_set_new(set, text, json_true());
}

bool plan_refuse_option(struct plan *plan, const char *option, const char *value, const char *why)
{
    (void)command_fail(&plan->error, APM_ERR_USAGE, "%s %s: %s", option, value, why);
    if (plan->snapshot->is_partial)
        command_hint(&plan->error, "if it is not for this key to read, " PLAN_FULL_VIEW_HINT);
    return false;
}

bool plan_list_has(const struct plan_list *list, const char *item)
{
    for (uint32_t i = 0; i < list->n; i++)
        if (text_eq(list->items[i], item))
            return true;
    return false;
}

bool plan_expels(const struct plan *plan, const char *member)
{
    return member[0] != 0 && file_find_member(plan->file, member) == nullptr;
}

bool plan_distrusts(const struct plan *plan, const char *member)
{
    return plan_expels(plan, member) || plan_list_has(&plan->options->stolen, member);
}

static bool is_reinstated(const struct plan *plan, const struct key *key)
{
    for (uint32_t i = 0; i < plan->options->n_reinstated; i++)
        if (key_eq(&plan->options->reinstated[i], key))
            return true;
    return false;
}

bool plan_keeps_revoked(const struct plan *plan, const struct file_grant *grant,
                        const struct key *holder)
{
    const struct snapshot_type *policy = snapshot_find_type(plan->snapshot, grant->terms.prefix);

    if (grant->kind != GRANT_SEAT || policy == nullptr ||
        definition_is_retired(policy->definition) ||
        definition_find_approver(policy->definition, &grant->key) == DEFINITION_UNKNOWN)
        return false;
    if (is_reinstated(plan, &grant->key))
        return false;
    const struct snapshot_capability *seat =
        snapshot_seat(plan->snapshot, grant->terms.prefix, holder);
    if (seat == nullptr) /* its holder has rotated the key since then, or is no actor any more */
        seat = snapshot_seat(plan->snapshot, grant->terms.prefix, &grant->key);
    return seat != nullptr && !seat->is_live;
}

/* Returns an ended branch of `holder` if the key has no live one, which means that `grant` would
 * give rights back to a revoked key. For a seat, only the seats in the same policy count.
 * Otherwise, or if the plan skips the grant anyway, it returns nullptr. */
static const struct snapshot_capability *find_revoked_grant(const struct plan *plan,
                                                            const struct file_grant *grant,
                                                            const struct key *holder)
{
    const struct snapshot_capability *ended = nullptr;

    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[i];
        if (!key_eq(&branch->subject, holder) ||
            (grant->kind == GRANT_SEAT && !terms_eq(&branch->terms, &grant->terms)))
            continue;
        if (branch->is_live)
            return nullptr;
        ended = branch;
    }
    return plan_keeps_revoked(plan, grant, holder) ? nullptr : ended;
}

/* Refuses a grant to a revoked key unless --reinstate names the key. Otherwise an outdated file
 * would undo an expulsion or the replacement of an approver. */
static bool check_reinstatements(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->file->n_grants; i++) {
        const struct file_grant *grant = &plan->file->grants[i];
        const struct snapshot_capability *ended =
            find_revoked_grant(plan, grant, &plan->holders[i]);
        if (ended == nullptr || is_reinstated(plan, &grant->key) ||
            is_reinstated(plan, &plan->holders[i]))
            continue;
        (void)PLAN_REFUSE(plan, grant->place,
                          "the key %s was revoked (%s), and would get rights again",
                          key_hex(&grant->key).text, ended->id);
        command_hint(&plan->error,
                     "if the file is out of date, get the present one with `apm2 namespace "
                     "export`; otherwise add --reinstate %s",
                     key_hex(&grant->key).text);
        return false;
    }
    return true;
}

/* ---- leases that end one by one ---- */

/* Adds an act that releases the snapshot's lease `i`, unless the plan ends that lease already. */
static void end_lease(struct plan *plan, size_t i)
{
    const struct snapshot_lease *lease = &plan->snapshot->leases[i];

    if (!plan->lease_ends[i])
        acts_add(&plan->acts, EVENT_LeaseReleased,
                 &(union event_payload){.LeaseReleased = {log_text(lease->resource), lease->id}});
    plan->lease_ends[i] = true;
}

/* True if `issuer` is or was the key of a branch whose member is expelled or named by --stolen. */
static bool is_of_distrusted(const struct plan *plan, const struct key *issuer)
{
    for (size_t i = 0; i < plan->snapshot->n_branches; i++) {
        const struct snapshot_capability *branch = &plan->snapshot->branches[i];
        if ((key_eq(&branch->subject, issuer) || key_eq(&branch->approved_key, issuer)) &&
            plan_distrusts(plan, branch->member))
            return true;
    }
    return false;
}

/* Notes which leases end with a revocation, and adds acts for the others that have to end. A lease
 * that is charged to the root was taken by the operator before the hand-over, whose key may since
 * have become a member's. It ends if the plan distrusts that member. --release-leases ends all of
 * the root's leases, and those that can no longer be renewed. */
static bool plan_leases(struct plan *plan)
{
    const struct snapshot *snapshot = plan->snapshot;
    const struct plan_list *named_leases = &plan->options->leases;
    uint32_t n_released = 0;

    for (size_t i = 0; i < snapshot->n_leases; i++) {
        const struct snapshot_lease *lease = &snapshot->leases[i];
        if (lease->payer == nullptr)
            continue;
        plan->lease_ends[i] = plan_fate(plan, lease->payer)->loses_leases;
        const bool is_of_root = lease->payer->depth == 0;
        if ((plan->options->releases_leases
                 ? is_of_root || plan->forecast.lease_runs_out[i]
                 : is_of_root && is_of_distrusted(plan, &lease->issuer)) &&
            n_released++ < SINGLE_LEASES_ENDED_MAX)
            end_lease(plan, i);
    }
    if (n_released > SINGLE_LEASES_ENDED_MAX)
        plan_add_text(plan->next_steps,
                      "plan again, because one plan ends only %u leases one by one",
                      SINGLE_LEASES_ENDED_MAX);
    for (uint32_t k = 0; k < named_leases->n; k++) {
        size_t i = 0;
        while (i < snapshot->n_leases &&
               !text_eq(snapshot->leases[i].resource, named_leases->items[k]))
            i++;
        if (i == snapshot->n_leases)
            return plan_refuse_option(plan, "--end-lease", named_leases->items[k],
                                      "this resource is not leased");
        end_lease(plan, i);
    }
    return true;
}

bool plan_make(struct plan *plan)
{
    plan->holders = mem_new(plan->file->n_grants + 1, sizeof(*plan->holders));
    plan->fates = mem_new(plan->snapshot->n_capabilities + 1, sizeof(*plan->fates));
    plan->lease_ends = mem_new(plan->snapshot->n_leases + 1, sizeof(*plan->lease_ends));
    plan->forecast = forecast_begin(plan->snapshot);
    plan->object_fates = mem_new(plan->snapshot->n_objects + 1, sizeof(*plan->object_fates));
    plan->admitted = json_object();
    plan->expelled = json_object();
    plan->warnings = json_object();
    plan->next_steps = json_object();
    /* plan_keys fills `holders` and plan_grants fills `fates` and `forecast`, which later steps
     * read. Acts are executed in the order in which they are added, so grants come before types:
     * the approvers of a new policy then already have their capabilities. */
    if (!plan_keys(plan) || !plan_grants(plan) || !plan_objects(plan) || !plan_types(plan) ||
        !plan_type_room(plan) || !plan_leases(plan) || !check_reinstatements(plan))
        return false;
    plan_reads(plan);
    plan_warnings(plan);
    plan_promises(plan);
    return true;
}

void plan_release(struct plan *plan)
{
    acts_release(&plan->acts);
    free(plan->holders);
    free(plan->fates);
    free(plan->lease_ends);
    forecast_release(&plan->forecast);
    free(plan->object_fates);
    json_decref(plan->admitted);
    json_decref(plan->expelled);
    json_decref(plan->warnings);
    json_decref(plan->next_steps);
}
