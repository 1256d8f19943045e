/*
 * definition_retire - the version that retires a type.
 *
 * It is the version in force with "retired": true. If those nine bytes do not fit, it first loses
 * what has no effect any more, and as a last resort the payload schemas of its steps.
 */
#ifndef APM2_DEFINITION_RETIRE_H
#define APM2_DEFINITION_RETIRE_H

#include "common/platform/schema/definition_json.h"

#define RETIREMENT_LOOSENS                                                                         \
    "the definition is too large to be retired with all its schemas, so some payloads for its "    \
    "remaining objects would no longer be checked; add --breaking to accept that"

struct retirement {
    struct definition *definition; /* compatible with the present one; the caller frees it */
    bool is_looser;                /* it needs --breaking: see RETIREMENT_LOOSENS */
};

[[nodiscard]] enum apm_err definition_retire(const struct definition *present,
                                             struct retirement *ret_retirement,
                                             struct error_detail *ret_detail);

#endif
