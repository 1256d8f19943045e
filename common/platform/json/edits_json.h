/*
 * edits_json - the `changes` of an ObjectsChanged as JSON, and back.
 *
 * The members are those of common/pure/object/object_edit.h. `value` and `lease_id` are hex.
 */
#ifndef APM2_EDITS_JSON_H
#define APM2_EDITS_JSON_H

#include <jansson.h>

#include "common/pure/object/object_edit.h"

/* Encodes them, with nothing for an empty list. Returns what is wrong, in words. nullptr: nothing.
 */
const char *edits_json_read(const json_t *list, uint64_t n_max, struct writer *writer);

/* Of a list without a flaw (MUST); a new reference. */
json_t *edits_json_of(struct span bytes);

#endif
