/*
 * read_json - the requests of common/pure/read/typed_read.h as JSON. Clients of 0.5.0 begin each
 * connection in this form, and only it can carry a stream's `within`. The replies are always typed.
 *
 * The arguments of the queries "page" and "stream" are named like the fields of the typed requests,
 * except for "namespace", and for "resource" as the name of a row. Each flag is a boolean member.
 * This file only translates: the node checks the values in the same way for both forms.
 */
#ifndef APM2_READ_JSON_H
#define APM2_READ_JSON_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/read/typed_read.h"
#include "common/pure/stream/stream_entry.h"

/* ---- for clients ---- */

const char *read_json_verb(const struct typed_read *read);
void read_json_print_args(const struct typed_read *read, struct buf *ret_args);

/* ---- for nodes ---- */

/* These return what is wrong with the arguments. nullptr: nothing, and `ret_request` is set. It
 * borrows from the arguments, and from `filter`. */
const char *read_json_parse_page(const json_t *args, struct wire_page_request *ret_request);
const char *read_json_parse_stream(const json_t *args,
                                   uint8_t filter[STREAM_KEYS_MAX * STREAM_KEY_BYTES],
                                   struct wire_stream_request *ret_request);

#endif
