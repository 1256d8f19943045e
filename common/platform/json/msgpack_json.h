/*
 * msgpack_json - payloads of observations as JSON, and back.
 *
 * The JSON side has no numbers beyond 64 bits. Byte strings, which JSON
 * lacks, read as "hex:0a1b"; texts stay texts. Bounded like the wire: EVENT_DEPTH_MAX deep.
 */
#ifndef APM2_MSGPACK_JSON_H
#define APM2_MSGPACK_JSON_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/base/err.h"

/* Appends the value's msgpack. TOO_LARGE: too deep, or over the
 * buffer's maximum. */
[[nodiscard]] enum apm_err msgpack_of_json(const json_t *value, struct buf *ret_bytes);

/* A new reference; nullptr when the bytes are not one msgpack value of these kinds. */
json_t *json_of_msgpack(struct span bytes);

/* Values are compared as bytes, so the order of their members must not make a difference. */
void json_sort_members(json_t *value);

#endif
