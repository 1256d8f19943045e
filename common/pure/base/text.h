/*
 * text - text as editors save it and as people paste it.
 *
 * Only for what a user hands in. Bytes from peers are never read through this.
 */
#ifndef APM2_TEXT_H
#define APM2_TEXT_H

#include "common/pure/base/ids.h"

/* The text after its UTF-8 byte order marks, if it has any. */
struct span text_without_mark(struct span text);

/* The number of the first line that is not UTF-8 or holds a zero byte, from 1; 0: none. */
uint64_t text_first_bad_line(struct span text);

/* Skips spaces, tabs, line ends, no-break spaces and byte order marks. */
const char *text_skip_blanks(const char *text);

/* ASCII only, whatever the locale. */
static inline char text_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Hex digits as typed: in either case, perhaps with 0x before and blanks around them. Writes them
 * in lower case and returns how many there are. 0: other text, or it does not fit. */
size_t text_hex_digits(const char *typed, char *out, size_t capacity);

/* Exactly `size` bytes, at most 64, typed in that way. */
bool text_hex_read(const char *typed, size_t size, void *ret_bytes);

#endif
