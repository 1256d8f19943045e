/*
 * keyword_guess - does an unknown keyword look like a constraint?
 *
 * JSON Schema ignores unknown keywords, so `maxValue` or pydantic's `le` would leave a bound
 * unchecked. Annotations such as `example`, `enumNames` and all that begin with x- are not meant.
 */
#ifndef APM2_KEYWORD_GUESS_H
#define APM2_KEYWORD_GUESS_H

#include <jansson.h>

/* The keyword to suggest in place of this member of the schema; nullptr: it is an annotation. */
const char *keyword_guess(const json_t *schema, const char *unknown);

#endif
