/*
 * error_code - the code that an error's name stands for.
 *
 * Pure. Messages and libapm2's public struct carry a name, which is that of an error
 * (schemas/errors.def) or of an outcome (schemas/outcomes.def). Code that acts on such a name looks
 * it up here, or with apm_err_named if only errors matter, and then compares enum values.
 */
#ifndef APM2_ERROR_CODE_H
#define APM2_ERROR_CODE_H

#include "common/pure/base/err.h"
#include "common/pure/event/outcome.h"

/* A few names, such as LEASE_LOST, are both. A name from a later version is neither. */
struct error_code {
    enum apm_err err;     /* APM_ERR_END: no error has the name */
    enum outcome outcome; /* OUTCOME_APPLIED: no rejection has the name */
};

struct error_code error_code_of(const char *name);

#endif
