#include "common/platform/ledger/base/ledger_error.h"

#include <stdarg.h>
#include <stdio.h>

enum apm_err ledger_fail(struct ledger_error *error, enum apm_err err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error->message, sizeof(error->message), format, args);
    va_end(args);
    error->err = err;
    error->cause = LEDGER_CAUSE_OTHER;
    return err;
}
