/*
 * outcome - what execution made of an event: one enum, from schemas/outcomes.def.
 *
 * Pure. Codes are one byte in the ledger. OUTCOME_APPLIED is 0, all else is a
 * rejection; a rejection is committed like everything else.
 */
#ifndef APM2_OUTCOME_H
#define APM2_OUTCOME_H

#include <stdint.h>

#include "common/pure/base/err.h"
#include "common/pure/base/ids.h"
#include "schemas/outcomes.def"

#define OUTCOME_ENUM(code, name, ...) OUTCOME_##name = (code),
enum outcome { OUTCOMES(OUTCOME_ENUM) };
#undef OUTCOME_ENUM

#define CLASS_ENUM(name, ...) OUTCOME_CLASS_##name,
enum outcome_class { OUTCOME_CLASSES(CLASS_ENUM) };
#undef CLASS_ENUM

/* An unknown code has the class CONFLICT. */
enum outcome_class outcome_class(uint8_t code);
enum apm_err outcome_err(uint8_t code);
unsigned outcome_http_status(uint8_t code);

/* "LEASE_CONFLICT" and its text. For an unknown code, "UNKNOWN" and a text that says so. */
const char *outcome_name(uint8_t code);
const char *outcome_text(uint8_t code);

/* False: no outcome has this name. */
bool outcome_named(struct span name, uint8_t *ret_code);

#endif
