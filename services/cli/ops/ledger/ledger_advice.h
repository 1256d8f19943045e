/*
 * ledger_advice - what the command tells an operator about a failure of common/platform/ledger.
 */
#ifndef APM2_CLI_LEDGER_ADVICE_H
#define APM2_CLI_LEDGER_ADVICE_H

#include "common/platform/ledger/base/ledger_error.h"
#include "services/cli/ops/base/error.h"

/* Returns `err`. If that is a failure which `why` explains, `ret_error` gets the explanation and
 * what to type next. */
enum apm_err ledger_advise(enum apm_err err, const struct ledger_error *why,
                           struct command_error *ret_error);

#endif
