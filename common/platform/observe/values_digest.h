/*
 * values_digest - the digest that `apm2 observe state` prints. Nodes with equal values have equal
 * digests, in every released version.
 */
#ifndef APM2_VALUES_DIGEST_H
#define APM2_VALUES_DIGEST_H

#include <jansson.h>

#include "common/pure/base/ids.h"

/* Each value has "versions", which maps its slots to the ids of the records that count. Removes
 * that member, and sorts the values into the order of the digest. */
struct hash values_digest(json_t *values);

#endif
