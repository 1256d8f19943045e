/*
 * amendment - says what the amendment of one capability would do, before it is signed.
 */
#ifndef APM2_CLI_AMENDMENT_H
#define APM2_CLI_AMENDMENT_H

#include "services/cli/ops/consortium/forecast.h"

/* Completes the payload of a CapabilityAmended, and finishes the forecast, which has only been begun.
 * REJECTED: execution would reject the amendment, whoever signs it. */
[[nodiscard]] enum apm_err amendment_predict(struct forecast *forecast, json_t *payload, struct command_error *error);

#endif
