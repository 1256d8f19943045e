/*
 * opinion - reduces a node's reply about a bundle to values that can be compared with other nodes'.
 *
 * The panel stores these values for each peer. agreement.h counts equal outcomes, and pending.c
 * counts equal refusals.
 */
#ifndef APM2_LIBAPM2_OPINION_H
#define APM2_LIBAPM2_OPINION_H

#include <jansson.h>

#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/apm2.h"

/* Hashes an outcome whose bundle is in a block. */
struct opinion opinion_of_outcome(const struct apm2_reply *reply);
/* Hashes a refusal with its exact text. An expired bundle is reported either by a refusal or by an
 * outcome of height 0, and both get the same hash, whatever the text is. */
struct hash opinion_of_refusal(const struct apm2_reply *reply);
/* Returns the *cause* of a refusal: a number for its error name, regardless of its text. An outcome
 * of height 0 has the cause EXPIRED. */
uint32_t opinion_of_cause(const struct apm2_reply *reply);

#endif
