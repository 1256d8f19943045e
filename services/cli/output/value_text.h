/*
 * value_text - shows an object's value or an observation's file, whatever its bytes are.
 */
#ifndef APM2_CLI_VALUE_TEXT_H
#define APM2_CLI_VALUE_TEXT_H

#include <jansson.h>

#include "common/pure/base/ids.h"

/* Of an object as JSON: its text in quotes, "base64:...", or the data of a typed object. Free it
 * with free(). */
char *value_text(const json_t *object);

/* A file or a pipe gets exactly the bytes. A terminal gets them only if they are plain text, and
 * otherwise the value_text of `object`. */
void value_print(struct span bytes, const json_t *object);

#endif
