/*
 * step_take - the one handler of all steps of all registered types.
 *
 * Pure; private to the authority. The type's newest version decides. The order of the checks:
 * right, `before_ms`, vote, state, creator, expected revision and value, target, lapse, lease,
 * room. An ObjectStepped follows each step that has changed an object.
 */
#ifndef APM2_AUTHORITY_STEP_TAKE_H
#define APM2_AUTHORITY_STEP_TAKE_H

#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/apply/step_admit.h"

/* Checks the right. If the object's state is overdue, it lapses now. Called before the event has
 * its record, so that the lapse stands before the step in the ledger. */
enum outcome step_prepare(const struct act *act, const struct admit_step *step,
                          struct object_plan *ret_plan);

/* Changes nothing unless the outcome is APPLIED. */
enum outcome step_take(const struct act *act, const struct admit_step *step,
                       struct object_plan *plan);

/* Has the signer the step's right? A vote needs none: the type lists its approvers. */
bool step_is_allowed(const struct act *act, const struct admit_step *step);

#endif
