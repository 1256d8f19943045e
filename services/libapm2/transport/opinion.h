/*
 * opinion - what a node's reply says, to be compared with others'.
 */
#ifndef APM2_LIBAPM2_OPINION_H
#define APM2_LIBAPM2_OPINION_H

#include <jansson.h>

#include "services/libapm2/transport/agreement.h"
#include "services/libapm2/apm2.h"

struct opinion opinion_of_outcome(const struct apm2_reply *reply);
/* Of a node that refuses a bundle, or says that it has expired. */
struct hash opinion_of_refusal(const struct apm2_reply *reply);
/* Equal for refusals that a program gets under the same name. */
uint32_t opinion_of_cause(const struct apm2_reply *reply);

#endif
