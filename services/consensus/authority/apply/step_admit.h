/*
 * step_admit - the checks of a step that submission and execution have in common.
 *
 * Pure; private to the authority. The version that a step names judges its payload. After an
 * incompatible version, or once the named one may have been dropped, the newest one judges instead,
 * so a program keeps working for as long as its payloads still fit.
 */
#ifndef APM2_AUTHORITY_STEP_ADMIT_H
#define APM2_AUTHORITY_STEP_ADMIT_H

#include "common/pure/step/step.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/type/type.h"

struct admit_step {
    struct step_envelope envelope;
    const struct type *type;
    uint32_t number;                /* of the step in the type's newest version */
    const struct definition *named; /* the version that the event names, and the step there */
    uint32_t named_number;
};

struct step_verdict {
    struct admit_fault fault;
    bool is_final; /* no later registration changes a refusal */
};

/* With `explains`, the texts of a fault name the field, and are valid until the next call. `space`
 * may be SLOT_NONE. ret_step means nothing unless APPLIED. */
struct step_verdict step_admit(const struct authority *authority, uint32_t space,
                               const struct wire_event *event, bool explains,
                               struct admit_step *ret_step);
/* The same without the check of the payload. */
struct step_verdict step_find(const struct authority *authority, uint32_t space,
                              const struct wire_event *event, struct admit_step *ret_step);

#endif
