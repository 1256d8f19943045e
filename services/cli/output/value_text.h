/*
 * value_text - an object's value on one line, whatever its bytes are.
 */
#ifndef APM2_CLI_VALUE_TEXT_H
#define APM2_CLI_VALUE_TEXT_H

#include <jansson.h>

/* Of an object as JSON: its text in quotes, "base64:...", or the data of a typed object. Free it
 * with free(). */
char *value_text(const json_t *object);

#endif
