/*
 * value_json - JSON to a canonical value (common/pure/schema/value.h), and back.
 *
 * Neither direction needs a schema. Use these for a step's payload and a typed object's value.
 * The JSON may hold reals, which canonical_json refuses: print it with json_show.
 */
#ifndef APM2_VALUE_JSON_H
#define APM2_VALUE_JSON_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

/* Appends the value. TOO_LARGE: beyond the limits of a payload, or the buffer's maximum. */
[[nodiscard]] enum apm_err value_of_json(const json_t *json, struct buf *ret_bytes,
                                         struct error_detail *ret_detail);

/* The same for a document that has limits of its own: only the buffer's maximum applies. */
[[nodiscard]] enum apm_err value_of_json_document(const json_t *json, struct buf *ret_bytes,
                                                  struct error_detail *ret_detail);

/* A new reference. nullptr: the bytes are not one canonical value. */
json_t *json_of_value(struct span bytes);

/* A string as a C string. nullptr: it is no string, or contains a zero byte. */
const char *value_json_word(const json_t *json);

#endif
