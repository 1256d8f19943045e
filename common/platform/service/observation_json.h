/*
 * observation_json - a listed observation as JSON.
 */
#ifndef APM2_OBSERVATION_JSON_H
#define APM2_OBSERVATION_JSON_H

#include <jansson.h>

#include "common/platform/service/observation_client.h"

/* A new reference. */
json_t *observation_to_json(const struct observation_record *observed);

#endif
