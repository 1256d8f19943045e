/*
 * failure - how an error or an outcome is told over HTTP.
 *
 * A status from 400 to 499 says that the request has had no effect and will have none. Only what is
 * known to be such a "no" gets one: every other error, also one of a later version, is 503.
 */
#ifndef APM2_NATIVE_FAILURE_H
#define APM2_NATIVE_FAILURE_H

#include <jansson.h>

#define STATUS_NO_ANSWER 503u

unsigned failure_status(const char *code);

/* A new object of shape_error. The message may hold any bytes. */
json_t *failure_json(const char *code, const char *message);

/* Do the validators say that the key of the request has no capability left? */
bool failure_is_of_ended_key(const char *code, const char *message);

#endif
