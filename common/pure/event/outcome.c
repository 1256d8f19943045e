#include "common/pure/event/outcome.h"

#include <stddef.h>

struct outcome_row {
    const char *name;
    const char *text;
};

#define OUTCOME_ROW(code, name, text) [code] = {#name, text},
static const struct outcome_row rows[UINT8_MAX + 1] = {OUTCOMES(OUTCOME_ROW)};

/* Is this byte a code of ours? */
static bool outcome_is_known(uint8_t code)
{
    return rows[code].name != nullptr;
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
