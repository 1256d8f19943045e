/*
 * failure - errors for callers, and the safe reading of a node's words.
 */
#ifndef APM2_FAILURE_H
#define APM2_FAILURE_H

#include <jansson.h>

#include "common/pure/event/refusal.h"
#include "services/libapm2/apm2.h"

#define NO_DESCRIPTOR_TEXT "no file descriptor is free; close some, or raise the limit (ulimit -n)"
#define NO_ANSWER_TEXT "no node has answered in time"
#define TOO_FEW_TEXT "too few validators answered to be sure"

/* Fills ret_detail (nullptr is fine); returns false. */
bool apm2_fail(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text);
/* The same with a reason that is here already. */
bool apm2_pass_on(struct apm2_error_detail *ret_detail, const struct apm2_error_detail *why);

bool apm2_fail_forked(struct apm2_error_detail *ret_detail);

static inline struct refusal refusal_in(const struct apm2_error_detail *detail)
{
    return refusal_decode(detail->error, detail->text);
}

/* A query is refused with {"message", "hint"}, a bundle with plain text. */
void refusal_read(const char *error, const char *text, struct apm2_error_detail *ret_detail);
/* A node's answer as a new reference. nullptr: it is no JSON, or would take too much memory. */
json_t *answer_read(const char *text);
/* Replaces control characters, with which a node could write on a terminal what it likes. */
void make_printable(char *text);

#endif
