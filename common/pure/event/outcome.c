#include "common/pure/event/outcome.h"

#include <stddef.h>

struct outcome_row {
    const char *name;
    enum outcome_class class;
    const char *text;
};

#define OUTCOME_ROW(code, name, class, text, advice) [code] = {#name, OUTCOME_CLASS_##class, text},
static const struct outcome_row rows[UINT8_MAX + 1] = {OUTCOMES(OUTCOME_ROW)};

#define CLASS_ROW(name, err, status) {APM_ERR_##err, status},
static const struct {
    enum apm_err err;
    unsigned http_status;
} classes[] = {OUTCOME_CLASSES(CLASS_ROW)};

/* Is this byte a code of ours? */
static bool outcome_is_known(uint8_t code)
{
    return rows[code].name != nullptr;
}

enum outcome_class outcome_class(uint8_t code)
{
    return outcome_is_known(code) ? rows[code].class : OUTCOME_CLASS_CONFLICT;
}

enum apm_err outcome_err(uint8_t code)
{
    return classes[outcome_class(code)].err;
}

unsigned outcome_http_status(uint8_t code)
{
    return classes[outcome_class(code)].http_status;
}

const char *outcome_name(uint8_t code)
{
    return outcome_is_known(code) ? rows[code].name : "UNKNOWN";
}

const char *outcome_text(uint8_t code)
{
    return outcome_is_known(code) ? rows[code].text : "unknown outcome code, from a later version";
}

bool outcome_named(struct span name, uint8_t *ret_code)
{
    for (unsigned code = 0; code <= UINT8_MAX; code++) {
        const char *known = rows[code].name;
        if (known != nullptr && span_eq(name, span_of(known, strlen(known)))) {
            *ret_code = (uint8_t)code;
            return true;
        }
    }
    return false;
}
