/*
 * definition_doubts - what is valid in a definition, but probably a slip.
 */
#ifndef APM2_DEFINITION_DOUBTS_H
#define APM2_DEFINITION_DOUBTS_H

#include "common/platform/schema/schema_translate.h"
#include "common/pure/schema/definition.h"

#define DOUBT_OF_OPEN_SCHEMA                                                                       \
    "lists `properties` without \"additionalProperties\": false, so a compatible version can "     \
    "never add a checked field"

/* Adds a note for each. */
void definition_doubts(const struct definition *definition, const struct schema_report *report);

#endif
