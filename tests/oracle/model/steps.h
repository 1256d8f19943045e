/*
 * steps - typed objects in the model: steps, lapses and votes. Private to this folder.
 */
#ifndef APM2_ORACLE_STEPS_H
#define APM2_ORACLE_STEPS_H

#include "common/pure/step/step.h"
#include "tests/oracle/model/attempt.h"

struct model_step {
    struct step_envelope asked;
    struct model_version *type;
    struct definition_step rule;
};

struct model_tally {
    uint64_t yes, no;
    const char *decision; /* nullptr: the vote is still open */
};

static inline struct model_version *model_type_of(const struct model *model,
                                                  const struct model_object *object)
{
    return model_version(model, object->space, object->type_prefix, 0);
}

/* As numbered by the version in force. */
static inline uint32_t model_state_of(const struct model *model, const struct model_object *object)
{
    return object == nullptr ? DEFINITION_NONE
                             : definition_find_state(model_type_of(model, object)->definition,
                                                     object->fact.typed.state);
}

/* ---- steps.c ---- */

/* The checks up to the right, and the lapse that is recorded before the step. */
enum outcome model_prepare_step(struct attempt *attempt, const struct wire_event *event,
                                struct model_step *ret_step);
enum outcome model_take_step(struct attempt *attempt, const struct model_step *step);
void model_lapse(struct attempt *attempt, struct model_object *object);

/* ---- fair_steps.c ---- */

/* After a step on an object that existed. `before` is a copy of that object. */
void model_expect_fair_step(struct attempt *attempt, const struct model_step *step,
                            const struct model_object *before, enum outcome outcome);
/* `changed` has a bit for each approver whose yes or no a vote changes. */
void model_expect_votes_kept(struct attempt *attempt, const struct model_version *type,
                             uint64_t changed);

/* ---- votes.c ---- */

bool model_is_pending(const struct definition *definition, uint32_t state);
/* For the state of an unused approval, the state in which it was pending. Otherwise MODEL_NONE. */
bool model_bars_veto(const struct model *model, const struct definition *definition);
uint32_t model_pending_state(const struct definition *definition, uint32_t state);
/* The stored yeses, without those that a revocation has taken from an unused request. */
uint64_t model_remaining_yeses(const struct model *model, const struct model_object *object);
/* Are these enough for the version that lists the object's voters? */
bool model_has_enough_yeses(const struct model *model, const struct model_object *object,
                            uint64_t yes);
/* The votes that count under the version in force. */
struct model_tally model_tally(const struct model *model, const struct model_object *object);
enum outcome model_vote(const struct attempt *attempt, const struct model_step *step,
                        const struct model_object *object, struct model_tally *ret_tally);
/* `request` is the object before the decision. */
void model_record_decision(struct attempt *attempt, const struct model_object *request,
                           const struct model_tally *tally);

#endif
