#include "common/pure/event/error_code.h"

#include <string.h>

struct error_code error_code_of(const char *name)
{
    const enum apm_err err = apm_err_named(name);
    uint8_t outcome = OUTCOME_APPLIED;

    (void)outcome_named(span_of(name, strlen(name)), &outcome);
    return (struct error_code){strcmp(name, apm_err_name(err)) == 0 ? err : APM_ERR_END,
                               (enum outcome)outcome};
}
