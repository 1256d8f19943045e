#include "services/consensus/authority/apply/step_admit.h"

#include "common/pure/governance/rules.h"
#include "common/pure/event/cost.h"

static_assert(COST_PASSES_MAX == DEFINITION_PASSES_MAX, "a step can pay for any schema");

static struct step_verdict final(enum outcome code, const char *field, const char *reason)
{
    return (struct step_verdict){{code, field, reason}, true};
}

/* A registration that this node has not executed yet may change it. */
static struct step_verdict for_now(enum outcome code, const char *reason)
{
    return (struct step_verdict){{code, "", reason}, false};
}

static struct step_verdict check_payload(const struct definition *definition, uint32_t number,
                                         const struct step_envelope *envelope,
                                         struct schema_fault *fault)
{
    if (definition_step(definition, number).needs_approval != (envelope->vote != STEP_VOTE_NONE))
        return final(OUTCOME_BAD_PAYLOAD, "vote",
                     envelope->vote == STEP_VOTE_NONE ? "missing: this step is a vote"
                                                      : "given, but this step needs no approval");
    if (envelope->vote >= STEP_VOTE_RETRACT && span_eq(step_data(envelope), span_of("\x80", 1)))
        return final(OUTCOME_APPLIED, "", ""); /* taking a yes back needs no fields */
    if (definition_check_payload(definition, number, step_data(envelope), fault))
        return final(OUTCOME_APPLIED, "", "");
    (void)schema_fault_in(fault, "data");
    return final(OUTCOME_BAD_PAYLOAD, fault != nullptr ? fault->where : "data",
                 fault != nullptr ? fault->why : "");
}

struct step_verdict step_find(const struct authority *authority, uint32_t space,
                              const struct wire_event *event, struct admit_step *ret_step)
{
    const struct payload_fault flaw =
        (authority_next_rules(authority) >= RULES_TEAMS
             ? step_envelope_decode
             : step_envelope_decode_basic)(event->payload, &ret_step->envelope);

    if (space == SLOT_NONE || hash_is_zero(&event->schema))
        return final(OUTCOME_UNKNOWN_TYPE, "", "names no definition; see `apm2 schema list`");
    if (flaw.verdict == PAYLOAD_UNKNOWN_FIELD)
        return final(OUTCOME_UNKNOWN_TYPE, "",
                     "is not built in, and is no step: a step has its own fields in `data`");
    if (!admit_is_canonical(event))
        return final(OUTCOME_BAD_PAYLOAD, "", ADMIT_NOT_CANONICAL);
    if (flaw.verdict != PAYLOAD_OK)
        return final(OUTCOME_BAD_PAYLOAD, flaw.field, payload_verdict_text(flaw.verdict));

    const struct type *type = type_find(authority, space, ret_step->envelope.resource);
    if (type == nullptr)
        return for_now(OUTCOME_UNKNOWN_TYPE,
                       "no type is registered for this object; see `apm2 schema list`");
    const struct type_version *named = type_find_version(type, &event->schema);
    const bool has_dropped_versions = type->n_versions < type->newest->number;
    if (named == nullptr && !has_dropped_versions)
        return for_now(OUTCOME_UNKNOWN_SCHEMA, "the object's type has no such version");
    const bool is_outdated = named == nullptr || named->number < type->newest->compatible_since;
    if (is_outdated)
        named = type->newest;
    uint32_t number = definition_find_step(named->definition, event->type);
    if (number == DEFINITION_UNKNOWN && is_outdated)
        return for_now(OUTCOME_UNKNOWN_TYPE, "is no longer a step of the object's type");
    if (number == DEFINITION_UNKNOWN)
        return final(OUTCOME_UNKNOWN_TYPE, "", "is no step of the definition that it names");

    ret_step->type = type;
    ret_step->number = named == type->newest
                           ? number
                           : definition_find_step(type->newest->definition, event->type);
    ret_step->named = named->definition;
    ret_step->named_number = number;
    return is_outdated ? for_now(OUTCOME_APPLIED, "") : final(OUTCOME_APPLIED, "", "");
}

struct step_verdict step_admit(const struct authority *authority, uint32_t space,
                               const struct wire_event *event, bool explains,
                               struct admit_step *ret_step)
{
    const struct step_verdict found = step_find(authority, space, event, ret_step);

    if (found.fault.code != OUTCOME_APPLIED)
        return found;
    struct step_verdict checked =
        cost_passes(event->payload) < definition_passes(ret_step->named, ret_step->named_number)
            ? final(OUTCOME_BAD_PAYLOAD, COST_PASSES_FIELD,
                    "are fewer than the step's schema takes")
            : check_payload(ret_step->named, ret_step->named_number, &ret_step->envelope,
                            explains ? &authority->types->fault : nullptr);
    checked.is_final = found.is_final;
    return checked;
}
