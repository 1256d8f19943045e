/*
 * text_flaw - why JSON or YAML that looks right does not parse.
 *
 * Text from a web page, a chat or a word processor has flaws that an editor does not show. Each
 * function returns advice that names the flaw and quotes nothing, or nullptr if it finds none.
 */
#ifndef APM2_TEXT_FLAW_H
#define APM2_TEXT_FLAW_H

#include "common/pure/base/ids.h"

/* The text begins with a space that is not ASCII, or with an invisible character. */
const char *text_flaw_of_space(struct span text);
/* It begins with a typographic quote. */
const char *text_flaw_of_quote(struct span text);
/* One of its lines is a Markdown fence, or the marker of a merge conflict. */
const char *text_flaw_of_markup(struct span text);
/* The likeliest flaw of YAML that was refused at this line, counted from 0. */
const char *text_flaw_of_yaml(struct span text, size_t line);

#endif
