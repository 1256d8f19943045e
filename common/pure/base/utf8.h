/*
 * utf8 - what is well-formed: no overlong forms, no surrogates, nothing above U+10FFFF.
 */
#ifndef APM2_UTF8_H
#define APM2_UTF8_H

#include "common/pure/base/ids.h"

/* The size of the text's first character; 0: it is not well-formed. The text is not empty. */
size_t utf8_sequence_size(struct span text);
bool utf8_is_valid(struct span text);

/* Removes the first character from a text that is well-formed and not empty, and returns it. */
uint32_t utf8_take(struct span *text);
/* Is it a control, a direction mark, an unusual blank, or invisible? Such characters are escaped
 * wherever people read what others wrote. */
bool utf8_is_hidden(uint32_t character);

#endif
