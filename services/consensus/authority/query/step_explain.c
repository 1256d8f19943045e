/* An outcome is one byte. This adds what the sender of a rejected step needs to know. */
#include <stdio.h>

#include "common/pure/schema/approval_name.h"
#include "common/pure/event/cost.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/apply/step_admit.h"
#include "services/consensus/authority/query/type_query.h"
#include "services/consensus/authority/apply/type_register.h"
#include "services/consensus/authority/object/typed.h"

static bool tell_fault(const struct admit_fault *fault, enum outcome code, char *ret_text)
{
    if (fault->code != code || fault->reason[0] == 0)
        return false;
    return snprintf(ret_text, STEP_NOTE_BYTES_MAX, "%s%s%s", fault->field,
                    fault->field[0] != 0 ? ": " : "", fault->reason) > 0;
}

static bool tell_state(const struct authority *authority, uint32_t space, struct span name,
                       char *ret_text)
{
    uint32_t slot = object_find(authority, space, name);

    if (slot == SLOT_NONE)
        return snprintf(ret_text, STEP_NOTE_BYTES_MAX, "%.*s does not exist", SCHEMA_NAME(name)) >
               0;
    const struct span state = typed_fact(authority, slot).state;
    return snprintf(ret_text, STEP_NOTE_BYTES_MAX, "%.*s is in state \"%.*s\"", SCHEMA_NAME(name),
                    SCHEMA_NAME(state)) > 0;
}

/* Adds the states among which the event has to choose. */
static void tell_targets(const struct authority *authority, uint32_t space,
                         const struct admit_step *step, char *text)
{
    const struct definition *definition = step->type->newest->definition;
    const uint32_t slot = object_find(authority, space, step->envelope.resource);
    const uint32_t from =
        slot == SLOT_NONE ? DEFINITION_NONE
                          : definition_find_state(definition, typed_fact(authority, slot).state);
    const uint32_t targets =
        from == DEFINITION_UNKNOWN ? 0 : definition_step(definition, step->number).to[from];
    const char *lead = "; from there, the step leads to";

    for (uint32_t to = 0; to <= DEFINITION_NONE; to++) {
        if ((targets & DEFINITION_BIT(to)) == 0)
            continue;
        const struct span name = definition_state(definition, to).name;
        const size_t used = strlen(text), left = STEP_NOTE_BYTES_MAX - used;
        if ((size_t)snprintf(text + used, left, "%s \"%.*s\"", lead, SCHEMA_NAME(name)) >= left)
            return;
        lead = " or";
    }
}

static bool explain_step(const struct authority *authority, uint32_t space,
                         const struct wire_event *event, enum outcome code, char *ret_text)
{
    UNCLEARED struct admit_step step;
    /* Nobody pays for a note, so a payload that takes several passes is not checked again. */
    const struct admit_fault fault = cost_passes(event->payload) > 1
                                         ? step_find(authority, space, event, &step).fault
                                         : step_admit(authority, space, event, true, &step).fault;

    if (fault.code != OUTCOME_APPLIED)
        return tell_fault(&fault, code, ret_text);
    if (code == OUTCOME_NO_RIGHT) {
        const struct span right = definition_step(step.type->newest->definition, step.number).right;
        return right.size > 0 && snprintf(ret_text, STEP_NOTE_BYTES_MAX,
                                          "the step needs the right %.*s", SCHEMA_NAME(right)) > 0;
    }
    if (code == OUTCOME_STEP_NOT_CREATOR && approval_name_has_form(step.envelope.resource) &&
        (definition_step(step.named, step.named_number).from & DEFINITION_BIT(DEFINITION_NONE)) !=
            0)
        return snprintf(ret_text, STEP_NOTE_BYTES_MAX,
                        "an id of this form belongs to the requester and content that it is "
                        "derived from") > 0;
    bool is_about_state = code == OUTCOME_STEP_WRONG_STATE || code == OUTCOME_STEP_WRONG_TARGET ||
                          code == OUTCOME_VOTE_TOO_LATE;
    if (!is_about_state || !tell_state(authority, space, step.envelope.resource, ret_text))
        return false;
    if (code == OUTCOME_STEP_WRONG_TARGET)
        tell_targets(authority, space, &step, ret_text);
    return true;
}

bool authority_explain(const struct authority *authority, struct span space, struct span event,
                       enum outcome code, char ret_text[STEP_NOTE_BYTES_MAX])
{
    UNCLEARED struct admit_event admitted;
    uint32_t at = authority_space(authority, space);
    enum outcome first = admit_event(authority, event, &admitted).code;

    if (at == SLOT_NONE)
        return false;
    if (admitted.is_step)
        return explain_step(authority, at, &admitted.record, code, ret_text);
    if (first != OUTCOME_APPLIED || admitted.type != EVENT_SchemaRegistered ||
        (code != OUTCOME_SCHEMA_INVALID && code != OUTCOME_SCHEMA_INCOMPATIBLE &&
         code != OUTCOME_SCHEMA_OVERLAPS))
        return false;
    const struct admit_fault fault =
        schema_admit(authority, at, &admitted.payload.SchemaRegistered);
    return tell_fault(&fault, code, ret_text);
}
