/*
 * effects - lists the capabilities and leases that a plan or an amendment would end or narrow.
 *
 * A report is a JSON object with lists of rows, and its text is made from that object.
 */
#ifndef APM2_CLI_EFFECTS_H
#define APM2_CLI_EFFECTS_H

#include "services/cli/consortium/forecast.h"

/* These return new references. */
json_t *effects_capability_row(const struct held *held, const char *member);
json_t *effects_lease_row(const struct held_lease *lease);

/* Adds what the forecast says to the lists of the report, and makes the lists that it lacks. Leaves
 * out the leases for which `lease_ends` is true; it may be nullptr. */
void effects_add(json_t *report, const struct forecast *forecast, const bool *lease_ends);

/* Returns how many rows the report has. */
size_t effects_print(const json_t *report);

#endif
