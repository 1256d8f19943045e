/*
 * definition_diff - what differs between two definitions, for people and for programs.
 */
#ifndef APM2_DEFINITION_DIFF_H
#define APM2_DEFINITION_DIFF_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/schema/definition.h"

/* A new array of {"path", "old", "new"}, empty for equal definitions. An addition has no "old", and
 * a removal no "new". */
json_t *definition_diff(const struct definition *older, const struct definition *newer);

/* Appends a line for each element of that array:
 *
 *     + states.refunded: {}
 *     - steps.shop.Placed.payload.required: "note"
 *     ~ steps.shop.Placed.payload.properties.cents.maximum: 1000 -> 5000
 */
void definition_diff_text(const json_t *changes, struct buf *text);

/* A new array of texts: what the newer version no longer accepts. Empty if it is compatible. */
json_t *definition_breaks(const struct definition *older, const struct definition *newer);

#endif
