/*
 * amendment - predicts for `apm2 capability amend` what the amendment of one capability would
 * do, before it is signed.
 */
#ifndef APM2_CLI_AMENDMENT_H
#define APM2_CLI_AMENDMENT_H

#include "services/cli/ops/consortium/forecast.h"

/* Sets `descendants_max` in `payload`, which is that of a CapabilityAmended event, and records the
 * amendment's effects in `forecast`. Pass a forecast fresh from forecast_begin; on success it is
 * finished. APM_ERR_REJECTED means that the validators would reject the amendment, whoever signs
 * it. */
[[nodiscard]] enum apm_err amendment_predict(struct forecast *forecast, json_t *payload,
                                             struct command_error *error);

#endif
