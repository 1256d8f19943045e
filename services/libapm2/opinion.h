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
/* Of a node that refuses a bundle, or says that it has expired. */
struct hash opinion_of_refusal(const struct apm2_reply *reply);

/* A question is refused with {"message", "hint"}, a bundle with plain text. */
void refusal_read(const char *error, const char *text, struct apm2_error_detail *ret_detail);

#endif
