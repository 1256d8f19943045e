/*
 * values - turns the entries of the live state into the values that clients see.
 */
#ifndef APM2_ANTI_ENTROPY_VALUES_H
#define APM2_ANTI_ENTROPY_VALUES_H

#include "services/anti-entropy/requests/reading.h"

enum apm_err values_list(struct reading *reading);
/* A new reference; nullptr: the object of this key has no value. */
json_t *values_of(struct reading *reading, struct span object);

#endif
