/*
 * token_json - parses the header or the claims of a token.
 *
 * No I/O. A token is valid whatever JSON stands in the claims that nobody reads, but jansson
 * refuses some valid texts as a whole. So this module walks the structure, and has jansson decode
 * only single values. What jansson cannot hold takes a form that no rule matches by accident:
 *
 *   an integer beyond 64 bits                    a string of its digits
 *   a number beyond the range of a double        null
 *   a string with U+0000 or a lone surrogate     null; a member with such a name is left out
 *   a member that is given twice                 null
 *   a list or object below TOKEN_JSON_DEPTH_MAX  null; only its brackets and strings are checked
 *
 * The result may take a hundred times the text's size, so the caller has to bound that.
 */
#ifndef APM2_TOKEN_JSON_H
#define APM2_TOKEN_JSON_H

#include <jansson.h>

#include "common/pure/base/ids.h"

#define TOKEN_JSON_DEPTH_MAX 64u

/* A new reference. nullptr: the text is no JSON object. */
json_t *token_json_read(struct span text);

#endif
