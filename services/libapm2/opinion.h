/*
 * opinion - what a node's reply says, to be compared with others'.
 */
#ifndef APM2_LIBAPM2_OPINION_H
#define APM2_LIBAPM2_OPINION_H

#include <jansson.h>

#include "services/libapm2/agreement.h"
#include "services/libapm2/apm2.h"

/* A node's answer as a new reference. NULL: it is no JSON, or would take too much memory. */
json_t *answer_read(const char *text);

struct opinion opinion_of_outcome(const struct apm2_reply *reply);
/* All but the height at which the node answers. It may always have changed, so there is no fact. */
struct opinion opinion_of_answer(const struct apm2_reply *reply);

#endif
