/*
 * plan_steps - the steps of plan_make in their order, and the functions that they share.
 *
 * Each step is in the file of its name, and adds acts or warnings to the plan. A step that
 * returns false has filled in the plan's error. plan.c has two more steps of its own, for leases
 * and revoked keys.
 */
#ifndef APM2_CLI_PLAN_STEPS_H
#define APM2_CLI_PLAN_STEPS_H

#include "services/cli/ops/consortium/plan.h"

bool plan_keys(struct plan *plan);
bool plan_grants(struct plan *plan);
/* plan_grants calls this. For each grant of the file, `served_by` has the existing branch that is
 * kept for it, or nullptr if the grant needs a new one. */
void plan_amendments(struct plan *plan, const struct snapshot_capability *const *served_by);
bool plan_objects(struct plan *plan);
bool plan_types(struct plan *plan);
bool plan_type_room(struct plan *plan);
/* plan_warnings calls this; it is in plan_vetoes.c. */
void plan_warn_of_vetoes(struct plan *plan);
void plan_reads(struct plan *plan);
void plan_warnings(struct plan *plan);
void plan_promises(struct plan *plan);

/* The advice for a user whose snapshot is partial. */
#define PLAN_FULL_VIEW_HINT "plan without --key on a validator's host, or with an auditor's key"

/* Both fill in the plan's error and return false. PLAN_REFUSE takes a place in the file and a
 * printf format; plan_refuse_option blames an option of the command. */
#define PLAN_REFUSE(plan, ...) file_refuse((plan)->file, &(plan)->error, __VA_ARGS__)
bool plan_refuse_option(struct plan *plan, const char *option, const char *value, const char *why);

/* Adds a formatted text to a set, such as the plan's warnings. */
void plan_add_text(json_t *set, const char *format, ...) __attribute__((format(printf, 2, 3)));

bool plan_list_has(const struct plan_list *list, const char *item);
/* True if this is the name of a member that the file no longer lists. */
bool plan_expels(const struct plan *plan, const char *member);
/* True if the member is expelled or named by --stolen. The plan then also ends its leases. */
bool plan_distrusts(const struct plan *plan, const char *member);

/* True if the grant is for a seat that has been revoked while the registered policy still lists the
 * approver, and --reinstate does not name the key. The plan skips such a grant, so that an
 * unrelated change does not give the vote back. `holder` is the grant's key after all rotations. */
bool plan_keeps_revoked(const struct plan *plan, const struct file_grant *grant,
                        const struct key *holder);

static inline struct fate *plan_fate(const struct plan *plan,
                                     const struct snapshot_capability *capability)
{
    return &plan->fates[capability - plan->snapshot->capabilities];
}

#endif
