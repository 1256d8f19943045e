/*
 * effects - lists the capabilities and leases that a plan or an amendment would end or narrow.
 *
 * `namespace plan` and `capability amend` show these lists before they change anything. A *report*
 * is a JSON object with one list of rows for each kind of effect, and the text is printed from
 * it.
 */
#ifndef APM2_CLI_EFFECTS_H
#define APM2_CLI_EFFECTS_H

#include "services/cli/ops/consortium/forecast.h"

/* These return new references. */
json_t *effects_capability_row(const struct snapshot_capability *capability, const char *member);
json_t *effects_lease_row(const struct snapshot_lease *lease);

/* Adds the forecast's results to the report, and creates the lists that are missing. It omits the
 * leases for which `lease_ends` is true; that array may be nullptr. */
void effects_add(json_t *report, const struct forecast *forecast, const bool *lease_ends);

/* Prints a table for each list that is not empty, and returns the number of all rows. */
size_t effects_print(const json_t *report);

#endif
