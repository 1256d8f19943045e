/*
 * plan_steps - the steps of plan_make in their order, and what they share.
 *
 * A step that returns false has filled in the plan's error.
 */
#ifndef APM2_CLI_PLAN_STEPS_H
#define APM2_CLI_PLAN_STEPS_H

#include "services/cli/consortium/plan.h"

bool plan_keys(struct plan *plan);
bool plan_grants(struct plan *plan);
/* A part of plan_grants. `served_by` has the branch for each grant of the file, or nullptr. */
void plan_amendments(struct plan *plan, const struct held *const *served_by);
bool plan_objects(struct plan *plan);
bool plan_types(struct plan *plan);
bool plan_type_room(struct plan *plan);
void plan_warn_of_vetoes(struct plan *plan);
void plan_reads(struct plan *plan);
void plan_warnings(struct plan *plan);
void plan_promises(struct plan *plan);

#define PLAN_SIGHT_HINT "plan without --key on a validator's host, or with an auditor's key"

#define PLAN_REFUSE(plan, ...) charter_refuse((plan)->charter, &(plan)->error, __VA_ARGS__)
bool plan_refuse_option(struct plan *plan, const char *option, const char *value, const char *why);

/* Adds a text to one of the plan's sets. */
void plan_say(json_t *set, const char *format, ...) __attribute__((format(printf, 2, 3)));

bool plan_list_has(const struct plan_list *list, const char *item);
/* Is it a member's name that the file lacks? */
bool plan_expels(const struct plan *plan, const char *member);
/* Is the member expelled, or its key stolen? Then its leases end. */
bool plan_distrusts(const struct plan *plan, const char *member);

/* Is this the seat of an approver whom the policy still lists, but who was revoked? An unrelated
 * change must not give that vote back. */
bool plan_keeps_revoked(const struct plan *plan, const struct charter_grant *grant,
                        const struct key *holder);

static inline struct fate *plan_fate(const struct plan *plan, const struct held *held)
{
    return &plan->fates[held - plan->snapshot->held];
}

#endif
