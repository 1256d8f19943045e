/*
 * plan_steps - the steps of plan_make in their order, and the functions that they share.
 *
 * Each step is in the file of its name, and adds acts or warnings to the plan. A step that returns
 * false has filled in the plan's error.
 */
#ifndef APM2_CLI_PLAN_STEPS_H
#define APM2_CLI_PLAN_STEPS_H

#include "services/cli/ops/consortium/plan.h"

bool plan_keys(struct plan *plan);
bool plan_grants(struct plan *plan);
/* This is a part of plan_grants. `served_by` has the kept branch for each of the file's grants, or
 * nullptr. */
void plan_amendments(struct plan *plan, const struct snapshot_capability *const *served_by);
bool plan_objects(struct plan *plan);
bool plan_types(struct plan *plan);
bool plan_type_room(struct plan *plan);
void plan_warn_of_vetoes(struct plan *plan);
void plan_reads(struct plan *plan);
void plan_warnings(struct plan *plan);
void plan_promises(struct plan *plan);

#define PLAN_FULL_VIEW_HINT "plan without --key on a validator's host, or with an auditor's key"

#define PLAN_REFUSE(plan, ...) file_refuse((plan)->file, &(plan)->error, __VA_ARGS__)
bool plan_refuse_option(struct plan *plan, const char *option, const char *value, const char *why);

/* Adds a formatted text to a set, such as the plan's warnings. */
void plan_add_text(json_t *set, const char *format, ...) __attribute__((format(printf, 2, 3)));

bool plan_list_has(const struct plan_list *list, const char *item);
/* True if this is the name of a member that the file no longer lists. */
bool plan_expels(const struct plan *plan, const char *member);
/* True if the member is expelled or its key was stolen. Its leases then end. */
bool plan_distrusts(const struct plan *plan, const char *member);

/* True if the grant is the seat of an approver who was revoked, although the policy still lists the
 * key. A plan for some other change must not give that vote back. */
bool plan_keeps_revoked(const struct plan *plan, const struct file_grant *grant,
                        const struct key *holder);

static inline struct fate *plan_fate(const struct plan *plan,
                                     const struct snapshot_capability *capability)
{
    return &plan->fates[capability - plan->snapshot->capabilities];
}

#endif
