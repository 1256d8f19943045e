/*
 * opinion - reduces a node's reply about a bundle to values that can be compared with other nodes'.
 *
 * The panel stores them for each node, and agreement.h counts the equal ones.
 */
#ifndef APM2_LIBAPM2_OPINION_H
#define APM2_LIBAPM2_OPINION_H

#include <jansson.h>

#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/apm2.h"

struct opinion opinion_of_outcome(const struct apm2_reply *reply);
/* Hashes a refusal with its exact text. All forms of "expired" get the same hash. */
struct hash opinion_of_refusal(const struct apm2_reply *reply);
/* Returns a number that is equal for all refusals that a program sees under the same error name. */
uint32_t opinion_of_cause(const struct apm2_reply *reply);

#endif
