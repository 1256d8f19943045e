/*
 * canonical_json - RFC 8785 form of jansson values, for hashing and signing.
 *
 * The subset we use: null, booleans, integers within +-(2^53 - 1), strings,
 * arrays, objects. Reals are refused: nothing we sign holds one. Keys are sorted
 * by UTF-16 code units. Nesting at most CANONICAL_JSON_DEPTH_MAX.
 */
#ifndef APM2_CANONICAL_JSON_H
#define APM2_CANONICAL_JSON_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

#define CANONICAL_JSON_DEPTH_MAX 64u
#define CANONICAL_JSON_BYTES_MAX (16u * MIB)

/* ret_text is malloc'ed, ret_size bytes and a final zero that does not count.
 * BAD_INPUT: a real, an integer out of range, too deep, too long. */
[[nodiscard]] enum apm_err canonical_json(const json_t *value, char **ret_text, size_t *ret_size);

/* The same without the object's member `leave_out` (nullptr for none). */
[[nodiscard]] enum apm_err canonical_json_without(const json_t *object, const char *leave_out,
                                                  char **ret_text, size_t *ret_size);

/* Writes the canonical form and a newline into a new file of this mode, synced;
 * BUSY if it exists. Nothing is left behind on failure. A text with very many values is indented.
 */
[[nodiscard]] enum apm_err json_write_file(const char *path, const json_t *value, int mode,
                                           struct error_detail *ret_detail);
/* The same in place of the file that is there: whoever reads it sees the old one or the new. */
[[nodiscard]] enum apm_err json_replace_file(const char *path, const json_t *value, int mode,
                                             struct error_detail *ret_detail);

#endif
