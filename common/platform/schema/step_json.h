/*
 * step_json - a step of a registered type as people write it, and back.
 *
 *   {"type":"shop.Placed","namespace":"kernel",
 *    "payload":{"resource":"orders/1","data":{"sku":"ABC-1234","cents":5}}}
 *
 * The payload's members are those of the envelope (common/pure/step/step.h). Hashes are hex.
 */
#ifndef APM2_STEP_JSON_H
#define APM2_STEP_JSON_H

#include "common/platform/schema/definition_json.h"
#include "common/pure/step/step.h"

/* What selects the definition. The texts are borrowed from the JSON. */
struct step_address {
    const char *event, *space, *resource;
};

/* Is it an event whose type can only be a step? */
bool step_json_is_step(const json_t *event);

/* Checks all of such an event that needs no definition. BAD_INPUT names the member. */
[[nodiscard]] enum apm_err step_json_address(const json_t *event, struct step_address *ret_address,
                                             struct error_detail *ret_detail);

/* Appends the encoded envelope of an event that has passed that check.
 * BAD_INPUT or TOO_LARGE names the field. */
[[nodiscard]] enum apm_err step_json_envelope(const json_t *event,
                                              const struct definition *definition,
                                              struct buf *ret_bytes,
                                              struct error_detail *ret_detail);

/* As event_json_of, but a step has a "payload" too. It needs no definition. */
json_t *step_or_event_json(struct span event);

#endif
